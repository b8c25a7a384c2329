import type { HostId, WorkloadReading } from '@drover/protocol'
import type { LateWorkloads } from '@drover/protocol/inspections'
import { readClaims } from '../../backups/volumes/read-claims.ts'
import { volumesOf } from '../../backups/volumes/volume-state.ts'
import { volumeStatusesOf } from '../../backups/volumes/volume-status.ts'
import type { ChangeDeps, PlanningDeps } from '../../fleet/context.ts'
import { nodeNameOfHost } from '../../fleet/state/host-name.ts'
import { type WorkloadWatch, WORKLOADS_TASK, workloadWatchesOf } from './workload-watches.ts'
import type { Task } from '../../fleet/task.ts'
import { type InspectDeps, inspectingServersOf, inspectServer } from '../../hosts/queries/inspect-cluster.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { restoredWorkloadsParamsOf } from '../../core/planner/maintenance/await-restored-workloads.ts'
import { openRequests } from '../../fleet/state/queries.ts'
import { buildPlannerInput } from '../planner-input.ts'
import { saveInterrupted } from './watch.ts'

type Deps = ChangeDeps & InspectDeps & PlanningDeps
type WatchedHost = { readonly cluster: ClusterRow; readonly watch: WorkloadWatch; readonly id: HostId }

const REFRESH_MS = 4_000
/** How long servers get to reconnect to a coordinator that has just started. */
const RECONNECT_MS = 60_000
/** Limits concurrent reads, because each read starts a process on a server. */
const MAX_CONCURRENT = 4

const CLAIMS_MAX_AGE_MS = 20_000
/** Keeps the question within the size of one message. */
const MAX_LOST_CLAIMS = 100

/** A snapshot brings back a deleted claim without its folder. */
const readLostClaims = async (context: Deps, cluster: ClusterRow): Promise<string[]> => {
  const { state, now } = context
  await readClaims(context, cluster, now() - CLAIMS_MAX_AGE_MS)
  const { missingFolders } = volumesOf(state, cluster)
  return volumeStatusesOf(state, cluster, now())
    .filter(
      ({ claim, host }) =>
        claim?.volume?.local && (host === undefined || missingFolders.has(claim.volume.name)),
    )
    .map(({ name }) => name)
    .slice(0, MAX_LOST_CLAIMS)
}

const askRestoredServer = async (
  context: Deps,
  cluster: ClusterRow,
  server: HostRow,
): Promise<WorkloadReading> => {
  const requests = openRequests(context.state, cluster.name)
  const input = buildPlannerInput(context, cluster.name, { ...cluster, requests })
  const params = { ...restoredWorkloadsParamsOf(input), lostClaims: await readLostClaims(context, cluster) }
  const { report, error } = await inspectServer(context, server, { topic: 'restored-workloads', params })
  return error === null ? { phase: 'restored', restored: report } : { phase: 'restored', error }
}

const askServer = async (
  context: Deps,
  { cluster, watch, id }: WatchedHost,
  { server, phase }: { readonly server: HostRow; readonly phase: WorkloadReading['phase'] },
): Promise<WorkloadReading> => {
  if (phase === 'restored') return askRestoredServer(context, cluster, server)
  const host = context.state.hosts.get(id)
  const interrupted = watch.interrupted[id]
  const node = host === undefined ? '' : nodeNameOfHost(cluster.resolved, host)
  if (interrupted === undefined) {
    const { report, error } = await inspectServer(context, server, {
      topic: 'node-workloads',
      params: { node },
    })
    return report === null ? { phase, error } : { phase, found: report }
  }
  const { before, returns, boot } = interrupted
  const params = { node, before, returns, hasRebooted: (host?.facts?.boot ?? '') !== boot }
  const { report, error } = await inspectServer(context, server, { topic: 'late-workloads', params })
  return report === null ? { phase, error } : { phase, late: report }
}

const read = async (
  context: Deps,
  { cluster, watch, id }: WatchedHost,
  { phase, error: lastError }: WorkloadReading,
): Promise<WorkloadReading | null> => {
  // Only the server that has restored a snapshot knows what was ready in it.
  const servers = inspectingServersOf(context, cluster).filter((one) => phase !== 'restored' || one.id === id)
  const server =
    servers[lastError === undefined ? 0 : Math.floor(context.now() / REFRESH_MS) % servers.length]
  if (server === undefined)
    return context.now() - watch.loadedAt < RECONNECT_MS
      ? null
      : { phase, error: 'no server that can report on them is connected' }
  return askServer(context, { cluster, watch, id }, { server, phase })
}

/**
 * Stops tracking a host's workloads once they have recovered, and stops tracking the host once its volumes
 * have recovered too.
 */
const forgetRecovered = async (
  context: Deps,
  { cluster, watch, id }: WatchedHost,
  late: LateWorkloads,
): Promise<void> => {
  const { [id]: host, ...others } = watch.interrupted
  if (host === undefined || late.workloads.length > 0) return
  if (late.volumes.length === 0) await saveInterrupted(context, cluster.name, others)
  else if (host.before.workloads.length > 0)
    await saveInterrupted(context, cluster.name, {
      ...others,
      [id]: { ...host, before: { ...host.before, workloads: [] } },
    })
}

const refresh = async (context: Deps, subject: WatchedHost, asked: WorkloadReading): Promise<void> => {
  const { cluster, watch, id } = subject
  const reading = await read(context, subject, asked)
  if (reading === null) return
  await context.withLock(async () => {
    if (workloadWatchesOf(context.state).get(cluster.name) !== watch || watch.readings[id] !== asked) return
    if (reading.phase === 'back' && reading.late !== undefined)
      await forgetRecovered(context, subject, reading.late)
    const holdsTurn = reading.error !== undefined || reading.found?.rebuilding !== undefined
    if (reading.phase === 'restored' || (reading.phase === 'before' && holdsTurn)) watch.skippable.add(id)
    else watch.skippable.delete(id)
    watch.readings = { ...watch.readings, [id]: reading }
    watch.readAt.set(reading, context.now())
    context.wake(cluster.name)
  })
}

const refreshCluster = (context: Deps, name: string, watch: WorkloadWatch): readonly Promise<void>[] => {
  const cluster = context.state.clusters.get(name)
  if (cluster === undefined) return []
  const ageOf = (reading: WorkloadReading): number => context.now() - (watch.readAt.get(reading) ?? 0)
  return (Object.entries(watch.readings) as [HostId, WorkloadReading][])
    .filter(([, reading]) => ageOf(reading) >= REFRESH_MS)
    .toSorted(([, a], [, b]) => ageOf(b) - ageOf(a))
    .slice(0, MAX_CONCURRENT)
    .map(([id, reading]) => refresh(context, { cluster, watch, id }, reading))
}

/** Asks servers for the reports on workloads that runs are waiting for. */
export const readWorkloads = async (context: Deps): Promise<void> => {
  await Promise.all(
    [...workloadWatchesOf(context.state)].flatMap(([name, watch]) => refreshCluster(context, name, watch)),
  )
}

export const READ_WORKLOADS_TASK: Task = {
  name: WORKLOADS_TASK,
  summary: 'Asks servers about the workloads that runs are waiting for',
  everyMs: 2_000,
  run: readWorkloads,
}
