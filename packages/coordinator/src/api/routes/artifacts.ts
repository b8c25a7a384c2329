import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import {
  cachedChartHash,
  type ClusterName,
  DroverError,
  EMPTY_MANIFEST,
  textDigest,
  type Time,
} from '@drover/protocol'
import { openAgentFile } from '../../hosts/agent-updates/releases.ts'
import { isInCache, storeInCache } from '../../hosts/releases/artifact-cache.ts'
import { desiredManifests } from '../../core/planner/addons/index.ts'
import { configInForce } from '../../core/planner/cluster-state/record.ts'
import { findSpecFile } from '../../core/planner/desired-state/spec-files.ts'
import { openReleaseFile } from '../../hosts/releases/share-releases.ts'
import { describeSpaceShortage, RESERVED_DISK_BYTES } from '../../system/free-space.ts'
import { deleteArtifact, readArtifacts, setBinaryApproved, writeArtifact } from '../../store/artifacts.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { plannedManifests } from '../../clusters/plans/planned-manifests.ts'
import { prefetchRelease } from '../../clusters/plans/prefetch-release.ts'
import { openStoredFile } from '../../system/readable-file.ts'
import { sendFile } from '../responses/send-file.ts'
import type { Handlers } from '../types.ts'
import { renderInstaller } from '../../system/assets.ts'
import { resticReleaseFor } from '@drover/protocol/volumes'
import { mayGoAhead } from '../../fleet/state/activity.ts'

/**
 * Handlers for the artifact cache: import, list, remove, and the unauthenticated download by hash that hosts
 * use.
 */
export const artifactHandlers: Handlers<'artifact' | 'installer'> = {
  'artifact.list': async ({ db, dataDir }) =>
    (await readArtifacts(db)).map((one) => (isInCache(dataDir, one) ? one : { ...one, missing: true })),

  'artifact.import': async (
    { db, dataDir, now, wake, freeBytes, shareFiles, withLock },
    { params: { sha256 }, query, body, headers, principal },
  ) => {
    if (
      query.kind === 'restic' &&
      sha256 !== resticReleaseFor(query.arch).sha256 &&
      principal.role !== 'admin'
    )
      throw new DroverError(
        'auth.forbidden',
        'only an admin may import another restic than the pinned one, because the coordinator runs it',
      )
    const message = describeSpaceShortage(
      await freeBytes(dataDir.artifacts),
      Number(headers['content-length'] ?? 0) + RESERVED_DISK_BYTES,
      'artifacts',
    )
    if (message !== null) throw new DroverError('storage.full', message)
    const { size } = await storeInCache(dataDir, body, sha256)
    await shareFiles([join(dataDir.artifacts, sha256)])
    const artifact = { ...query, sha256, size, addedAt: now(), importedBy: principal.name }
    await writeArtifact(db, artifact)
    if (query.kind === 'k3s' && principal.role === 'admin')
      await withLock(() => setBinaryApproved(db, sha256, true))
    wake(null)
    return artifact
  },

  'artifact.prefetch': async (context, { body }) => ({ sha256: await prefetchRelease(context, body) }),

  'artifact.remove': async (context, { params: { sha256 } }) => {
    const users = clustersUsing(context.state, sha256)
    const user = users.find(({ name }) => !mayGoAhead(context.state, name, 'needs-no-goal'))
    const run = context.state.runs.get(user?.name ?? '')
    if (run !== undefined)
      throw new DroverError(
        'resource.conflict',
        `run ${run.id} of cluster ${run.cluster} needs this file: wait until it has ended, or cancel it`,
      )
    // Delete the file first. If this is interrupted, the artifact is still listed and the removal can be
    // repeated.
    await rm(join(context.dataDir.artifacts, sha256), { force: true })
    await context.shareFiles([join(context.dataDir.artifacts, sha256)])
    await context.withLock(() => setBinaryApproved(context.db, sha256, false))
    if (!(await context.withLock(() => deleteArtifact(context.db, sha256))))
      throw new DroverError('artifact.unknown', `there is no file with the SHA-256 ${sha256}`)
    context.wake(null)
    return { removed: sha256, usedBy: users.map(({ name }) => name as ClusterName) }
  },

  'artifact.download': async (context, { params: { sha256 }, headers, ip }, reply) => {
    const { assets, dataDir, state, now } = context
    const manifest = findManifest(state, sha256, now())
    if (manifest !== undefined) return reply.type('application/octet-stream').send(Buffer.from(manifest))
    const part = openAgentFile(assets, sha256)
    if (part !== null)
      return reply.header('content-length', part.bytes).type('application/octet-stream').send(part.stream)
    const path =
      assets.bundles.find((bundle) => bundle.sha256 === sha256)?.path ?? join(dataDir.artifacts, sha256)
    const file = (await openStoredFile(path)) ?? (await openReleaseFile(context, sha256, ip))
    if (file === null)
      throw new DroverError('artifact.unknown', `there is no file with the SHA-256 ${sha256}`)
    return sendFile(reply, file, headers.range)
  },

  /**
   * Serves the agent's install script, with this coordinator's pin and bundle hashes filled in. It contains
   * no secret.
   */
  'installer.download': async ({ assets, keys, version }, _request, reply) => {
    if (assets.bundles.length === 0)
      throw new DroverError(
        'artifact.unknown',
        'this coordinator has no Drover agent to install: start it from its archive',
      )
    return reply.type('text/x-shellscript').send(renderInstaller(assets, keys.pin, version))
  },
}

/**
 * Finds an add-on manifest or a spec's file by its hash. These files come from the specs, not from the
 * artifact cache.
 */
const findManifest = (state: FleetState, sha256: string, now: Time): string | undefined => {
  if (sha256 === textDigest(EMPTY_MANIFEST)) return EMPTY_MANIFEST
  for (const cluster of state.clusters.values()) {
    const manifests = [...plannedManifests(state, cluster, now), ...desiredManifests(cluster)]
    const found =
      manifests.find((one) => one.sha256 === sha256)?.text ??
      findSpecFile(cluster, sha256) ??
      findSpecFile(configInForce(cluster), sha256)
    if (found !== undefined) return found
  }
  return undefined
}

/** Returns the clusters whose last approved plan uses the artifact. */
const clustersUsing = ({ clusters }: FleetState, sha256: string): readonly ClusterRow[] =>
  [...clusters.values()].filter(
    ({ resolved, spec: { addons = [] } }) =>
      addons.some((addon) => cachedChartHash(addon) === sha256) ||
      Object.values(resolved.artifacts).some(
        ({ binary, images }) => binary === sha256 || images.some((image) => image.sha256 === sha256),
      ),
  )
