// Decides whose backups wait for a move or a restore of volumes.
import type { HostId, RequestParams } from '@drover/protocol'
import { type BackupMode, claimNameOf } from '@drover/protocol/volumes'
import { isChangingHosts } from '../../core/run/activity.ts'
import { isClaimPending } from '../../core/planner/restore/recover-volumes.ts'
import { clusterActivityOf } from '../../fleet/state/activity.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { approvedRequestsOf, isOffline, openRequests, serverIdsIn } from '../../fleet/state/queries.ts'
import { outdatedClaimsOf } from '../../fleet/state/served-data.ts'
import type { ClusterRow } from '../../store/clusters.ts'

type Items = RequestParams<'restore-volumes'>['volumes']

/** The claims that the cluster's run is moving or restoring, and the hosts that copy their files. */
type VolumesInTransit = { readonly claims: readonly string[]; readonly hosts: readonly HostId[] }

export const volumesInTransitOf = (state: FleetState, { name, resolved }: ClusterRow): VolumesInTransit => {
  if (!isChangingHosts(clusterActivityOf(state, name))) return { claims: [], hosts: [] }
  const recovery = openRequests(state, name).find((request) => request.kind === 'recover')?.params
  const items: Items = [
    approvedRequestsOf(state, name).find((request) => request.kind === 'restore-volumes')?.params,
    resolved.evacuation?.moves,
    recovery?.work,
  ].flatMap((work) => work?.volumes ?? [])
  const pending = (recovery?.claims ?? []).filter(isClaimPending).map(({ claim }) => claim)
  return {
    claims: [...items.map(({ claim }) => claimNameOf(claim)), ...pending],
    hosts: items.flatMap(({ host, from }) => (from === undefined ? [host] : [host, from.host])),
  }
}

type Subject = {
  readonly claims: readonly string[]
  readonly mode: BackupMode | undefined
  readonly host: { readonly id: HostId } | undefined
}

/**
 * Returns what must end before a set of claims is backed up, if anything. A host runs restic once at a time,
 * so a backup there would prolong a move's downtime. Starting a workload after its backup would start the
 * moved one too.
 */
export const createClaimHolds = (state: FleetState, cluster: ClusterRow) => {
  const { claims, hosts } = volumesInTransitOf(state, cluster)
  const run = `run ${state.runs.get(cluster.name)?.id ?? ''}`
  const outdated = outdatedClaimsOf(state, cluster).map(({ claim }) => claimNameOf(claim))
  return ({ claims: set, mode, host }: Subject): string | undefined => {
    if (set.some((name) => outdated.includes(name)))
      return `the snapshot's restore is finished, as by drover apply ${cluster.name}`
    if (claims.length === 0) return undefined
    if (set.some((name) => claims.includes(name))) return `${run} has moved or restored it`
    if (mode === 'stop') return `${run} has ended, which stops and starts workloads too`
    const runners =
      mode === 'dump' ? serverIdsIn(cluster.resolved.roles).filter((id) => !isOffline(state, id)) : [host?.id]
    const [runner] = runners
    return runner !== undefined && runners.every((id) => id !== undefined && hosts.includes(id))
      ? `${run} has copied volumes on ${hostNameOf(state, runner)}`
      : undefined
  }
}
