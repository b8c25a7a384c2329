// Reads the input of `core/run/activity.ts` from the fleet's state.
import type { HostId, Time } from '@drover/protocol'
import { DEFAULT_REBOOT_TIMEOUT_MINUTES } from '@drover/protocol/maintenance'
import { isDisruptive } from '../../core/planner/actions/action.ts'
import {
  type Activity,
  type ActivityInput,
  activityOf,
  awaitsPerson,
  mayGoAheadDuring,
  type Work,
} from '../../core/run/activity.ts'
import { type ClusterPower, clusterPowerOf } from '../../core/run/shutdown-record.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { OrderRow } from '../../store/orders.ts'
import type { RunRow } from '../../store/runs.ts'
import { defineFeatureState, deleteKey } from './feature-state.ts'
import type { FleetState } from './fleet-state.ts'
import { memberPowerOf } from './host-power.ts'
import { clusterOfHost, memberIdsIn, openRequests, openRunOf, openRunsOf, recentRunsOf } from './queries.ts'

/**
 * When each cluster was last reconciled. Its activity is judged as of then, so that it changes only together
 * with the state, and cached views stay true.
 */
export const reconciledAtOf = defineFeatureState(() => new Map<string, Time>(), {
  onClusterDeleted: deleteKey,
})

/** Whether Drover has ordered a host's reboot, and has no result yet. */
export const hasOpenReboot = ({ k3sChanges }: FleetState, id: HostId): boolean => {
  const change = k3sChanges.get(id)
  return change?.kind === 'host.reboot' && change.endedAt === null
}

/**
 * A reboot is expected until its run gives up waiting. Without a run that waits, as after a cancellation, it
 * ends after the default time limit.
 */
export const isRebootExpected = (state: FleetState, id: HostId, now: Time): boolean => {
  const change = state.k3sChanges.get(id)
  if (change === undefined || !hasOpenReboot(state, id)) return false
  const run = openRunOf(state, clusterOfHost(state, id)?.name ?? '')
  if (run?.id === change.run && run.state.kind !== 'paused') return run.state.kind !== 'asking'
  return now - change.createdAt < DEFAULT_REBOOT_TIMEOUT_MINUTES * 60_000
}

const isAbsent = (state: FleetState, id: HostId, nodeIp: string | undefined): boolean => {
  if (state.live.get(id)?.online !== true) return !hasOpenReboot(state, id)
  const nics = state.hosts.get(id)?.inventory.sections.network?.nics
  return (
    nodeIp !== undefined &&
    nics?.every(({ addresses }) => addresses.every(({ ip }) => ip !== nodeIp)) === true
  )
}

const hasMemberLostAddress = (state: FleetState, { resolved }: ClusterRow): boolean =>
  memberIdsIn(resolved.roles).some(
    (id) => state.live.get(id)?.online === true && isAbsent(state, id, resolved.node[id]?.ip),
  )

export const powerOfCluster = (state: FleetState, cluster: ClusterRow): ClusterPower => {
  const record = state.shutdowns.get(cluster.uid)
  const now = reconciledAtOf(state).get(cluster.name) ?? 0
  return record === undefined ? 'on' : clusterPowerOf(record, memberPowerOf(state, cluster), now)
}

/** Returns a cluster's runs that are in progress, or that a person can continue. */
export const goalsOf = (state: FleetState, name: string): readonly RunRow[] => {
  const open = openRunsOf(state, name)
  return recentRunsOf(state, name).filter((run) => open.includes(run) || awaitsPerson(run))
}

const isExclusive = (state: FleetState, { kind, cluster }: RunRow): boolean =>
  kind === 'rotate'
    ? openRequests(state, cluster).some((one) => one.kind === 'rotate' && one.params.what === 'ca')
    : kind === 'restore' || kind === 'delete-cluster'

/** A run's round also sends what people have asked for meanwhile, which is no progress of that run. */
const isSentBesideRun = ({ kind, request }: OrderRow): boolean =>
  request !== null && (kind === 'snapshot.take' || kind === 'kubeconfig.read')

const activityInputOf = (state: FleetState, name: string): ActivityInput => {
  const cluster = state.clusters.get(name)
  const run = state.runs.get(name)
  const now = reconciledAtOf(state).get(name) ?? 0
  const since = state.waiting.get(name)
  const isOnline = (id: HostId): boolean => state.live.get(id)?.online === true
  return {
    run,
    specRun: state.specRuns.get(name),
    power: cluster === undefined ? 'on' : powerOfCluster(state, cluster),
    isExclusive: () => goalsOf(state, name).some((goal) => isExclusive(state, goal)),
    waits: () =>
      (state.plans.get(name)?.waits ?? []).map(({ kind, on, key }) => ({
        kind,
        on,
        since: since?.get(key) ?? now,
      })),
    steps: () =>
      state.orders
        .where('cluster', name)
        .filter((order) => order.run === run?.id || (order.endedAt === null && isDisruptive(order.class)))
        .filter((order) => !isSentBesideRun(order))
        .map((order) => ({
          kind: order.kind,
          class: order.class,
          isRunning: order.endedAt === null && isOnline(order.host),
          at: order.endedAt ?? order.createdAt,
        })),
    isAbsent: (id) => isAbsent(state, id, cluster?.resolved.node[id]?.ip),
    wasRestarted: (id) => state.k3sChanges.get(id)?.run === run?.id,
    isRebootAwaited: () =>
      memberIdsIn(cluster?.resolved.roles ?? {}).some((id) => isRebootExpected(state, id, now)),
    hasMemberLostAddress: () => cluster !== undefined && hasMemberLostAddress(state, cluster),
    now,
  }
}

export const clusterActivityOf = (state: FleetState, name: string): Activity =>
  activityOf(activityInputOf(state, name))

/** Whether some work may go ahead in a cluster now. */
export const mayGoAhead = (state: FleetState, cluster: string, work: Work): boolean =>
  mayGoAheadDuring(work, activityInputOf(state, cluster))
