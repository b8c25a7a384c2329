import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { createMessage, DroverError, type ErrorCode, errorMessageOf, STEPS } from '@drover/protocol'
import type { DrillResult } from '@drover/protocol/backups'
import type { Context } from '../../fleet/context.ts'
import { makeAction } from '../../core/planner/actions/action.ts'
import type { OrderState } from '../../core/run/order.ts'
import { tryEachServer } from '../../hosts/queries/try-each-server.ts'
import type { ActiveDrill } from './drill-state.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { openBackup } from './open-backup.ts'
import { findDrillBinary, isEtcdFull, onlineServersOf } from './servers.ts'
import { awaitOrder, orderFailureOf } from '../../hosts/orders/await-order.ts'
import { submitUnlessOpen } from '../../hosts/orders/submit-order.ts'
import { drillVolumes } from './drill-volumes.ts'
import { drillTokensOf } from '../../hosts/orders/secrets/drill-tokens.ts'
import { mayGoAhead } from '../../fleet/state/activity.ts'
import { isDiskFullError } from '../snapshots/storage-errors.ts'

export type DrillVerdict = Pick<DrillResult, 'outcome' | 'reason' | 'host' | 'objects' | 'volume'>

type Job = { readonly cluster: ClusterRow; readonly drill: ActiveDrill; readonly signal: AbortSignal }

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

const runOnServer = async (context: Context, job: Job, host: HostRow): Promise<DrillVerdict> => {
  const { cluster, drill, signal } = job
  const { snapshot } = drill.source
  const k3s = await findDrillBinary(context, cluster, { host, snapshot })
  if (k3s === null)
    return skippedVerdict(
      `k3s ${snapshot.version} isn't available: add it with drover artifacts import FILE --version ${snapshot.version}`,
    )
  if (isEtcdFull(context.state, cluster)) return skippedVerdict('etcd is full')
  const action = makeAction(['backup.drill', host.id], { snapshot, k3s }, createMessage('why.backup.drill'))
  const order = await context.withLock(async () => {
    const current = context.state.clusters.get(cluster.name)
    if (
      signal.aborted ||
      current?.uid !== cluster.uid ||
      !mayGoAhead(context.state, cluster.name, 'needs-rest')
    )
      return null
    drill.order = await submitUnlessOpen(context, action, { cluster: current, by: drill.requestedBy })
    return drill.order
  })
  if (order === null) return skippedVerdict('a run is changing the cluster')
  return verdictOf(await awaitOrder(context, order, signal), host.name)
}

const hasRun = ({ outcome }: DrillVerdict): boolean => outcome !== 'skipped'

const runOnAnyServer = async (
  context: Context,
  job: Job,
  servers: readonly HostRow[],
): Promise<DrillVerdict> => {
  const verdicts = await tryEachServer(servers, (host) => runOnServer(context, job, host), hasRun)
  const reasons = servers.map(({ name }, at) => `${name}: ${verdicts[at]?.reason ?? ''}`)
  return verdicts.find(hasRun) ?? skippedVerdict(`no server could run it (${reasons.join('; ')})`)
}

const NO_SPACE = "the coordinator's disk has no room to download the backup"

/** Opens the drill's backup. Returns null if that worked, and otherwise the drill's verdict. */
const open = async (
  context: Context,
  { drill, cluster, signal }: Job,
  folder: string,
): Promise<DrillVerdict | null> => {
  const { location, backup } = drill.source
  const free = await context.freeBytes(context.dataDir.root)
  if (location !== null && free < backup.manifest.bytes + RESERVE_BYTES) return skippedVerdict(NO_SPACE)
  try {
    const { archive, token } = await openBackup(context, drill.source, { folder, signal })
    drill.archive = archive
    drillTokensOf(context.state).set(cluster.uid, token)
    return null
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
    const verdict = (await open(context, job, folder)) ?? (await runOnAnyServer(context, job, servers))
    // A server that is too small for a second k3s can still test the volumes.
    const volumes = verdict.outcome === 'failed' ? {} : await drillVolumes({ context, ...job })
    const reason = [volumes.reason, verdict.reason].filter(Boolean).join('; ') || null
    return { ...verdict, ...volumes, reason }
  } finally {
    drillTokensOf(context.state).delete(job.cluster.uid)
    await rm(folder, { recursive: true, force: true })
  }
}
