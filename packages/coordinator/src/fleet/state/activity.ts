// Reads the input of `core/run/activity.ts` from the fleet's state.
import type { HostId, Time } from '@drover/protocol'
import { type Activity, activityOf, mayGoAheadDuring, type Work } from '../../core/run/activity.ts'
import { type ClusterPower, clusterPowerOf } from '../../core/run/shutdown-record.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { defineFeatureState, deleteKey } from './feature-state.ts'
import type { FleetState } from './fleet-state.ts'
import { memberPowerOf } from './host-power.ts'
import { memberIdsIn } from './queries.ts'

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

export const clusterActivityOf = (state: FleetState, name: string): Activity => {
  const cluster = state.clusters.get(name)
  const now = reconciledAtOf(state).get(name) ?? 0
  const since = state.waiting.get(name)
  return activityOf({
    run: state.runs.get(name),
    specRun: state.specRuns.get(name),
    power: cluster === undefined ? 'on' : powerOfCluster(state, cluster),
    waits: () =>
      (state.plans.get(name)?.waits ?? []).map(({ kind, on, key }) => ({
        kind,
        on,
        since: since?.get(key) ?? now,
      })),
    hasRunningStep: () =>
      state.orders
        .where('cluster', name)
        .some(
          ({ run, endedAt, host }) =>
            run !== null && endedAt === null && state.live.get(host)?.online === true,
        ),
    isAbsent: (id) => isAbsent(state, id, cluster?.resolved.node[id]?.ip),
    hasMemberLostAddress: () => cluster !== undefined && hasMemberLostAddress(state, cluster),
    now,
  })
}

/** Whether some work may go ahead in a cluster now. */
export const mayGoAhead = (state: FleetState, cluster: string, work: Work): boolean =>
  mayGoAheadDuring(work, clusterActivityOf(state, cluster))

const DESCRIPTIONS: Partial<Readonly<Record<Activity, string>>> = {
  off: 'is shut down: turn its hosts on',
  starting: 'is starting: try again once all its hosts are on',
}

/** Says why work must wait, and until when. */
export const describeActivity = (state: FleetState, cluster: string): string => {
  const description = DESCRIPTIONS[clusterActivityOf(state, cluster)]
  return description === undefined
    ? `a run is changing ${cluster}: try again once that has ended (drover status ${cluster})`
    : `${cluster} ${description} (drover status ${cluster})`
}
