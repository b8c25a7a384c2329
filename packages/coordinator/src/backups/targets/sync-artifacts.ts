// A site without internet access can't be restored without the files in the cache, so targets store those too.
import { createCipheriv, createHash, randomUUID } from 'node:crypto'
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type Artifact, DroverError } from '@drover/protocol'
import type { BackupTarget } from '@drover/protocol/backups'
import { formatUtcDate } from '@drover/protocol/summary'
import type { Context } from '../../fleet/context.ts'
import { defineFeatureState } from '../../fleet/state/feature-state.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { isDbRestoreUnconfirmed, isRehearsal } from '../../fleet/state/recovery.ts'
import { artifactKeyOf } from '../../hosts/orders/secrets/repository-keys.ts'
import { isInCache, PARTIAL_UPLOAD_SUFFIX, storeInCache } from '../../hosts/releases/artifact-cache.ts'
import { readArtifacts } from '../../store/artifacts.ts'
import { describeSpaceShortage } from '../../system/free-space.ts'
import { streamFile } from '../archives/archive-files.ts'
import { installationIdOf } from '../archives/archive-keys.ts'
import { isTargetFor, listTargets } from '../catalog/backup-index.ts'
import type { StoredFile, TargetAccess, TargetJob, TargetStore } from './target-store.ts'
import { uploadOfFile } from './upload.ts'

type Deps = Pick<Context, 'db' | 'state' | 'keys' | 'dataDir' | 'freeBytes' | 'now'>

/** Lists the files that the clusters of a target would need on new hosts. */
export const neededArtifactsOf = async (
  { db, state }: Deps,
  target: BackupTarget,
): Promise<readonly Artifact[]> => {
  const clusters = [...state.clusters.values()].filter(({ name }) => isTargetFor(target, name))
  const versions = new Set<string>(clusters.map(({ spec }) => spec.k3s.version))
  return (await readArtifacts(db)).filter(({ kind, version }) =>
    kind === 'k3s' || kind === 'images' ? versions.has(version) : kind !== 'agent',
  )
}

/** Encrypts or decrypts. Each content has a key of its own, and its hash in the database authenticates it. */
async function* withCipher(
  { keys }: Deps,
  sha256: string,
  content: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  const cipher = createCipheriv('aes-256-ctr', artifactKeyOf(keys.kek, sha256), Buffer.alloc(16))
  for await (const chunk of content) yield cipher.update(chunk)
}

type Transfer = { readonly store: TargetStore; readonly artifact: Artifact; readonly signal: AbortSignal }

const prefixOf = ({ keys }: Deps): string => `artifacts/${installationIdOf(keys.kek)}/`

const upload = async (
  context: Deps,
  { store, artifact: { sha256, size, name }, signal }: Transfer,
): Promise<StoredFile> => {
  const folder = context.dataDir.artifacts
  const shortage = describeSpaceShortage(
    await context.freeBytes(folder),
    size,
    `an encrypted copy of ${name}`,
  )
  if (shortage !== null) throw new DroverError('copy.space', shortage)
  const encrypted = join(folder, `${randomUUID()}${PARTIAL_UPLOAD_SUFFIX}`)
  try {
    await writeFile(encrypted, withCipher(context, sha256, streamFile(join(folder, sha256))), {
      mode: 0o600,
      signal,
    })
    const hash = createHash('sha256')
    for await (const chunk of streamFile(encrypted)) hash.update(chunk)
    return await store.write(
      prefixOf(context) + sha256,
      uploadOfFile(encrypted, { bytes: size, sha256: hash.digest('hex') }),
      signal,
    )
  } finally {
    await rm(encrypted, { force: true })
  }
}

/** If every version is damaged, the file stays missing, and `drover recovery` names it. */
const download = async (
  context: Deps,
  { store, artifact: { sha256 }, signal }: Transfer,
  versions: readonly StoredFile[],
): Promise<void> => {
  for (const file of versions)
    try {
      await storeInCache(context.dataDir, withCipher(context, sha256, store.read(file, signal)), sha256)
      return
    } catch (error) {
      if (!(error instanceof DroverError) || error.code !== 'binary.hash') throw error
    }
}

/**
 * Fetches the files that the cache has lost, uploads the new ones, keeps all of them locked, and removes
 * those that the cache has dropped.
 */
const syncArtifacts = async (
  context: Deps,
  { store, mayDelete }: TargetAccess,
  { needed, signal }: { readonly needed: readonly Artifact[]; readonly signal: AbortSignal },
): Promise<void> => {
  const prefix = prefixOf(context)
  const stored = Map.groupBy(await store.list(prefix, signal), ({ path }) => path.slice(prefix.length))
  const held: StoredFile[] = []
  for (const artifact of needed) {
    const versions = stored.get(artifact.sha256)?.filter(({ bytes }) => bytes === artifact.size) ?? []
    held.push(...versions)
    if (!isInCache(context.dataDir, artifact)) await download(context, { store, artifact, signal }, versions)
    else if (versions.length === 0 && !isRehearsal(context.state))
      held.push(await upload(context, { store, artifact, signal }))
  }
  await store.objectLock?.extend(held, signal)
  const listed = new Set((await readArtifacts(context.db)).map(({ sha256 }) => sha256))
  const dropped = [...stored.keys()].filter((sha256) => !listed.has(sha256)).map((sha256) => prefix + sha256)
  if (dropped.length === 0 || isDbRestoreUnconfirmed(context.state) || !(await mayDelete(signal))) return
  await store.remove(dropped, signal)
}

export const ARTIFACTS_JOB = 'artifacts'

/** What each target was last brought up to date with, by its name. */
const syncedOf = defineFeatureState(() => new Map<string, string>())

/** True after a restore of the coordinator, until each working target has returned the files that it has. */
export const isFetchingArtifacts = (state: FleetState): boolean =>
  isDbRestoreUnconfirmed(state) &&
  listTargets(state).some(({ name, error }) => error === null && !syncedOf(state).has(name))

/** Returns a job if the needed files have changed, and once a day. */
export const dueArtifactSyncs = (
  context: Deps,
  access: TargetAccess,
  { target, needed }: { readonly target: BackupTarget; readonly needed: readonly Artifact[] },
): readonly TargetJob[] => {
  const synced = syncedOf(context.state)
  const files = needed.map((one) => `${one.sha256} ${String(isInCache(context.dataDir, one))}`)
  const wanted = [target.updatedAt, formatUtcDate(context.now()), ...files].join()
  const run = async (signal: AbortSignal): Promise<void> => {
    await syncArtifacts(context, access, { needed, signal })
    synced.set(target.name, wanted)
  }
  if (needed.length === 0) synced.set(target.name, wanted)
  return synced.get(target.name) === wanted ? [] : [{ key: ARTIFACTS_JOB, slot: ARTIFACTS_JOB, run }]
}
