import { HELM_YAML_OPTIONS } from '@drover/protocol/spec'
import { stringify } from 'yaml'
import { DroverError, type Snapshot } from '@drover/protocol'
import { CLUSTER_ARCHIVE_FILES as FILES } from '@drover/protocol/backups'
import { serverTokenFingerprint } from '@drover/protocol/node'
import { writeArchive } from '../archives/archive-files.ts'
import { type ArchiveFile, smallArchiveFile } from '../archives/tar-stream.ts'
import type { Context } from '../../fleet/context.ts'
import type { CachedBackup } from '../../core/backups/choose-backups.ts'
import { readRecipients } from '../../store/backups/recovery-keys.ts'
import { readSecret, readSecretIds, secretId } from '../../store/secrets.ts'
import { archiveFolderOf } from './backup-folders.ts'
import { clusterRestoreInstructions } from './restore-instructions.ts'
import { isDiskFullError } from './storage-errors.ts'

export type WriteBackupDeps = Pick<Context, 'db' | 'state' | 'keys' | 'dataDir' | 'epoch' | 'version' | 'now'>

type TokenDeps = Pick<Context, 'db' | 'keys'>

/** Returns all server tokens that a cluster has had, by fingerprint. */
export const readServerTokens = async (
  { db, keys }: TokenDeps,
  cluster: string,
): Promise<ReadonlyMap<string, Uint8Array>> => {
  const ids = (await readSecretIds(db)).filter((id) => id.startsWith(secretId(cluster, 'server-token')))
  const tokens = await Promise.all(ids.map((id) => readSecret(db, id, keys.kek)))
  return new Map(tokens.map((token) => [serverTokenFingerprint(token), token]))
}

/** Returns the server token that opens a snapshot, or null if the coordinator doesn't have it. */
export const findSnapshotToken = async (
  context: TokenDeps,
  { cluster, token }: Snapshot,
): Promise<Uint8Array | null> => (await readServerTokens(context, cluster)).get(token) ?? null

/**
 * Returns the files that go before the datastore. A backup without its token or spec is better than none, so
 * what the coordinator doesn't know is left out, and the instructions say so.
 */
export const companionFilesOf = async (
  context: WriteBackupDeps,
  snapshot: Snapshot,
  uid: string,
): Promise<readonly ArchiveFile[]> => {
  const cluster = context.state.clusters.get(snapshot.cluster)
  const spec = cluster?.uid === uid ? cluster.spec : null
  const token = await findSnapshotToken(context, snapshot)
  const instructions = clusterRestoreInstructions({ snapshot, spec, hasToken: token !== null })
  return [
    smallArchiveFile(FILES.instructions, instructions),
    ...(token === null ? [] : [smallArchiveFile(FILES.token, Buffer.concat([token, Buffer.from('\n')]))]),
    ...(spec === null
      ? []
      : [
          smallArchiveFile(
            FILES.spec,
            stringify(spec, { aliasDuplicateObjects: false, compat: HELM_YAML_OPTIONS.compat }),
          ),
        ]),
    smallArchiveFile(FILES.version, `${snapshot.version}\n`),
  ]
}

type NewBackup = {
  readonly snapshot: Snapshot
  readonly uid: string
  readonly companions: readonly ArchiveFile[]
  /** The datastore. It must throw at its end unless it was the snapshot. */
  readonly data: AsyncIterable<Uint8Array>
}

export type WrittenBackup = Required<Pick<CachedBackup, 'archive'>> & Pick<CachedBackup, 'lacksToken'>

/** Writes a cluster's archive for the current recovery keys. Nothing is left on disk if it throws. */
export const writeBackupArchive = async (
  context: WriteBackupDeps,
  { snapshot, uid, companions, data }: NewBackup,
): Promise<WrittenBackup> => {
  const about = {
    epoch: context.epoch,
    drover: context.version,
    createdAt: context.now(),
    recipients: await readRecipients(context.db),
    cluster: { uid, snapshot },
    files: [...companions, { path: FILES[snapshot.datastore], size: snapshot.bytes, data }],
  }
  try {
    const archive = await writeArchive(await archiveFolderOf(context.dataDir, about), about, context.keys)
    return { archive, lacksToken: !companions.some(({ path }) => path === FILES.token) }
  } catch (error) {
    if (!isDiskFullError(error)) throw error
    throw new DroverError('copy.space', "the coordinator's disk is full", { cause: error })
  }
}
