import type { FastifyReply } from 'fastify'
import type { ClusterName } from '@drover/protocol'
import type { Volume } from '@drover/protocol/volumes'
import { listBackupFiles, openBackupFile } from '../../../backups/volumes/backup-files.ts'
import type { VolumeJob } from '../../../backups/volumes/run-step.ts'
import { acceptClaimChange, deleteClaimBackups } from '../../../backups/volumes/edit-history.ts'
import { readUnreadyWorkloads } from '../../../backups/volumes/inspect-claim.ts'
import { readClaims } from '../../../backups/volumes/read-claims.ts'
import { backupHoldOf, isQueueBusy } from '../../../backups/volumes/volume-input.ts'
import { readClaimGroups } from '../../../backups/volumes/claim-groups.ts'
import { planVolumeMove } from '../../../clusters/volumes/plan-move.ts'
import { planVolumeRestore } from '../../../clusters/volumes/plan-restore.ts'
import { requestVolumeBackups } from '../../../clusters/volumes/select-volumes.ts'
import { isCopyCurrent } from '../../../core/volumes/copies.ts'
import { describeLiveCopy, filesOmittedBy, liveDatabaseOf } from '../../../core/volumes/databases.ts'
import { explainLiveCopy } from '../../../core/volumes/consistency.ts'
import { restoreFile } from '../../../backups/volumes/restore-file.ts'
import { chooseDefaultBackups } from '../../../backups/volumes/choose-backups.ts'
import type { Context } from '../../../fleet/context.ts'
import { copyLocationsOf, fetchStateOf } from '../../../backups/volumes/volume-copies.ts'
import {
  earlierBackupOf,
  hostWithFilesOf,
  type VolumeStatus,
  volumeStatusesOf,
} from '../../../backups/volumes/volume-status.ts'
import { volumesOf } from '../../../backups/volumes/volume-state.ts'
import { FOREIGN_HOST } from '../../../health/foreign-hosts.ts'
import type { ClusterRow } from '../../../store/clusters.ts'
import { sendFile } from '../../responses/send-file.ts'
import type { Handlers } from '../../types.ts'
import { planResponse, requireCluster } from '../helpers/lookups.ts'

const MAX_AGE_MS = 60_000

const describeQueued = (context: Context, cluster: ClusterRow, status: VolumeStatus): string => {
  const { mode, host } = status
  const hold = backupHoldOf(context, cluster) ?? status.hold ?? null
  if (hold !== null) return `queued until ${hold}`
  const kind = volumesOf(context.state, cluster).work?.kind
  if (kind === 'check' || kind === 'prune') return `queued until restic ${kind} has ended on the coordinator`
  const isHostBusy = mode === 'stop' && host !== undefined && isQueueBusy(context.state, host.id)
  return isHostBusy ? `queued until ${host.name} has finished a copy or a drill` : 'queued'
}

const progressOf = (context: Context, cluster: ClusterRow, status: VolumeStatus): string | null => {
  const { active, requested } = volumesOf(context.state, cluster)
  if (active?.claims.includes(status.name) !== true)
    return requested.has(status.name) ? describeQueued(context, cluster, status) : null
  const order = context.state.orders.get(active.order ?? '')?.state
  return order !== undefined && 'detail' in order && order.detail !== '' ? order.detail : 'working'
}

const describeWeakness = (backup: VolumeStatus['backups'][number] | undefined): string | null => {
  const omitted = filesOmittedBy(backup)
  if (omitted !== null) return `the dump leaves out ${omitted}`
  const database = liveDatabaseOf(backup)
  return database === null ? null : describeLiveCopy(database)
}

const noteOf = (status: VolumeStatus): string | null => {
  if (
    status.claim !== undefined &&
    earlierBackupOf(status) === status.backups[0] &&
    status.backups.length > 0 &&
    status.state === 'pending'
  )
    return 'the claim was created again, and its backups are of the earlier one'
  if (status.reason === null && status.hold !== undefined) return `its backups wait until ${status.hold}`
  return status.reason ?? describeWeakness(status.backups[0])
}

const volumeView = (context: Context, cluster: ClusterRow, status: VolumeStatus): Volume => ({
  name: status.name,
  state: status.state,
  reason: noteOf(status),
  host: hostWithFilesOf(context.state, cluster, status.claim)?.name ?? null,
  mode: status.mode,
  progress: progressOf(context, cluster, status),
  backups: status.backups.map((backup) => ({
    id: backup.snapshot.slice(0, 8),
    at: backup.at,
    mode: backup.mode,
    bytes: backup.bytes,
    addedBytes: backup.addedBytes,
    host: backup.hostName,
    earlierClaim: backup.claimUid !== (status.claim?.uid ?? status.backups[0]?.claimUid),
    requested: backup.isRequested === true,
    liveDatabase: liveDatabaseOf(backup),
    consistent: backup.rewritten === undefined ? undefined : backup.rewritten === null,
    together: backup.set?.claims,
    pauseMs: backup.pause !== undefined && 'ms' in backup.pause ? backup.pause.ms : undefined,
    whyLive: explainLiveCopy(backup)?.why,
  })),
})

/** Its work ends when the client goes away. */
const jobFor = (context: Context, name: ClusterName, reply: FastifyReply): VolumeJob => {
  const abort = new AbortController()
  reply.raw.once('close', () => abort.abort())
  return { context, cluster: requireCluster(context, name), signal: abort.signal }
}

export const volumeHandlers: Handlers<'volume'> = {
  'volume.list': async (context, { params, query, principal }) => {
    const { state, now } = context
    const cluster = requireCluster(context, params.name)
    await readClaims(context, cluster, now() - (query.refresh === undefined ? MAX_AGE_MS : 0))
    const volumes = volumesOf(state, cluster)
    const { isComplete, failure } = fetchStateOf(state, cluster, now())
    const defaults = chooseDefaultBackups(context, cluster)
    return {
      cluster: cluster.name as ClusterName,
      error: volumes.read?.error ?? null,
      recovering: !isComplete,
      ...(failure !== null && { fetchFailing: true as const }),
      volumes: volumeStatusesOf(state, cluster, now()).map((one) => ({
        ...volumeView(context, cluster, one),
        defaultBackup: defaults.get(one.name)?.snapshot.slice(0, 8),
      })),
      copies: copyLocationsOf(state, cluster)
        .filter(({ isChosen }) => isChosen)
        .map(({ name, host, copy }) => ({
          name:
            principal.cluster === null || host === null || Object.hasOwn(cluster.resolved.roles, host)
              ? name
              : FOREIGN_HOST,
          current: isCopyCurrent(volumes, copy),
          failing: copy.failure !== undefined,
        })),
    }
  },

  'volume.pods': async (context, { params }) => {
    const cluster = requireCluster(context, params.name)
    const lastRunAt = context.state.runs.get(cluster.name)?.endedAt ?? 0
    await readClaims(context, cluster, Math.max(lastRunAt, context.now() - MAX_AGE_MS))
    const restored = [...(volumesOf(context.state, cluster).claims ?? [])].flatMap(([name, { volume }]) =>
      volume?.restore ? name : [],
    )
    const [groups, unready] = await Promise.all([
      readClaimGroups(context, cluster, { claims: restored, hosts: [] }),
      readUnreadyWorkloads(context, cluster),
    ])
    return {
      groups: groups.map(({ host: _host, ...group }) => group),
      unreadyWorkloads: unready?.names,
      problems: unready?.problems,
    }
  },

  'volume.backup': async (context, { params, body }) => ({
    queued: [...(await requestVolumeBackups(context, requireCluster(context, params.name), body))],
  }),

  'volume.restore': async (context, { params, body, principal }) => {
    const cluster = requireCluster(context, params.name)
    return planResponse(context, await planVolumeRestore({ ...body, context, cluster }, principal.name))
  },

  'volume.move': async (context, { params, body, principal }) => {
    const cluster = requireCluster(context, params.name)
    return planResponse(context, await planVolumeMove(context, cluster, { ...body, by: principal.name }))
  },

  'volume.files': (context, { params: { name, namespace, claim }, query }, reply) =>
    listBackupFiles(jobFor(context, name, reply), { ...query, claim: `${namespace}/${claim}` }),

  'volume.download': async (context, { params: { name, namespace, claim }, query }, reply) =>
    sendFile(
      reply,
      await openBackupFile(jobFor(context, name, reply), { ...query, claim: `${namespace}/${claim}` }),
    ),

  'volume.restore-file': (context, { params: { name, namespace, claim }, body, principal }, reply) =>
    restoreFile({ ...jobFor(context, name, reply), by: principal.name }, { ...body, namespace, name: claim }),

  'volume.accept': (context, { params: { name, namespace, claim }, principal }) =>
    acceptClaimChange(context, requireCluster(context, name), {
      claim: `${namespace}/${claim}`,
      by: principal.name,
    }),

  'volume.delete-backups': async (context, { params: { name, namespace, claim }, principal }) => ({
    deleted: await deleteClaimBackups(context, requireCluster(context, name), {
      claim: `${namespace}/${claim}`,
      by: principal.name,
    }),
  }),
}
