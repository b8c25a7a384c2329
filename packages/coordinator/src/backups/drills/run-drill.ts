import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { createMessage, DroverError, type ErrorCode, errorMessageOf, STEPS } from '@drover/protocol'
import type { DrillResult } from '@drover/protocol/backups'
import type { Context } from '../../fleet/context.ts'
import { makeAction } from '../../core/planner/actions/action.ts'
import { type OrderState, orderFailureOf } from '../../core/run/order.ts'
import { tryEachServer } from '../../hosts/queries/try-each-server.ts'
import type { ActiveDrill } from './drill-state.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { openBackup, type OpenedBackup } from './open-backup.ts'
import { findDrillBinary, isEtcdFull, missingBinaryReason, onlineServersOf } from './servers.ts'
import { drillVolumes } from './drill-volumes.ts'
import { runOnBackup } from './run-on-backup.ts'
import { isDiskFullError } from '../snapshots/storage-errors.ts'

export type DrillVerdict = Pick<DrillResult, 'outcome' | 'reason' | 'host' | 'objects' | 'volume'>

type Job = { readonly cluster: ClusterRow; readonly drill: ActiveDrill; readonly signal: AbortSignal }
type OpenedJob = Job & { readonly backup: OpenedBackup }

/** What a downloaded archive must leave free on the coordinator's disk. */
const RESERVE_BYTES = 268_435_456

/** The errors that mean that the backup is bad. After any other error, the drill tries the next server. */
const BACKUP_FAULTS: ReadonlySet<ErrorCode> = new Set(['drill.failed', 'snapshot.damaged', 'copy.damaged'])

export const skippedVerdict = (reason: string): DrillVerdict => ({
  outcome: 'skipped',
  reason,
  host: null,
  objects: null,
})

/** Holds the encrypted archives of running drills. */
export const drillFolderOf = ({ dataDir }: Pick<Context, 'dataDir'>): string => join(dataDir.root, 'drills')

const verdictOf = (state: OrderState, host: string): DrillVerdict => {
  if (state.kind === 'done') {
    const result = STEPS['backup.drill'].result.safeParse(state.result)
    return result.success
      ? { outcome: 'passed', reason: null, host, objects: result.data.objects }
      : skippedVerdict("its result can't be read")
  }
  if (state.kind === 'failed' && BACKUP_FAULTS.has(state.code))
    return { outcome: 'failed', reason: state.message, host, objects: null }
  return skippedVerdict(orderFailureOf(state) ?? 'the step was withdrawn')
}

const runOnServer = async (context: Context, job: OpenedJob, host: HostRow): Promise<DrillVerdict> => {
  const { cluster, drill } = job
  const { snapshot } = drill.source
  const k3s = await findDrillBinary(context, cluster, { host, snapshot })
  if (k3s === null) return skippedVerdict(missingBinaryReason(snapshot))
  if (isEtcdFull(context.state, cluster)) return skippedVerdict('etcd is full')
  const action = makeAction(['backup.drill', host.id], { snapshot, k3s }, createMessage('why.backup.drill'))
  const onOrder = (id: string): void => void (drill.order = id)
  const end = await runOnBackup(context, action, {
    ...job,
    by: drill.requestedBy,
    work: 'needs-rest',
    onOrder,
  })
  return end === null ? skippedVerdict('a run is changing the cluster') : verdictOf(end, host.name)
}

const hasRun = ({ outcome }: DrillVerdict): boolean => outcome !== 'skipped'

const runOnAnyServer = async (
  context: Context,
  job: OpenedJob,
  servers: readonly HostRow[],
): Promise<DrillVerdict> => {
  const verdicts = await tryEachServer(servers, (host) => runOnServer(context, job, host), hasRun)
  const reasons = servers.map(({ name }, at) => `${name}: ${verdicts[at]?.reason ?? ''}`)
  return verdicts.find(hasRun) ?? skippedVerdict(`no server could run it (${reasons.join('; ')})`)
}

const NO_SPACE = "the coordinator's disk has no room to download the backup"

/** Opens the drill's backup. If that fails, returns the drill's verdict. */
const open = async (
  context: Context,
  { drill, signal }: Job,
  folder: string,
): Promise<DrillVerdict | OpenedBackup> => {
  const { location, backup } = drill.source
  const free = await context.freeBytes(context.dataDir.root)
  if (location !== null && free < backup.manifest.bytes + RESERVE_BYTES) return skippedVerdict(NO_SPACE)
  try {
    return await openBackup(context, drill.source, { folder, signal })
  } catch (error) {
    if (isDiskFullError(error)) return skippedVerdict(NO_SPACE)
    const reason = errorMessageOf(error)
    // A host that went offline may still have an intact copy.
    if (error instanceof DroverError && error.code === 'host.offline') return skippedVerdict(reason)
    return { outcome: 'failed', reason, host: null, objects: null }
  }
}

/** Reads and checks a drill's backup, and has one of the cluster's servers restore it. */
export const runDrill = async (context: Context, job: Job): Promise<DrillVerdict> => {
  const servers = onlineServersOf(context.state, job.cluster)
  if (servers.length === 0) return skippedVerdict('none of its servers is online')
  const folder = join(drillFolderOf(context), job.drill.id)
  try {
    const backup = await open(context, job, folder)
    const verdict = 'outcome' in backup ? backup : await runOnAnyServer(context, { ...job, backup }, servers)
    // A server that is too small for a second k3s can still test the volumes.
    const volumes = verdict.outcome === 'failed' ? {} : await drillVolumes({ context, ...job })
    const isPartial = verdict.outcome === 'passed' && volumes.outcome === 'skipped'
    const reason = [volumes.reason, verdict.reason].filter(Boolean).join('; ') || null
    return {
      ...verdict,
      ...volumes,
      reason: isPartial ? `the snapshot restores, but ${reason ?? ''}` : reason,
    }
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}
