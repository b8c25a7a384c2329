import type { HostId, Snapshot, SnapshotFact } from '@drover/protocol'
import type { HostSnapshot } from '../../core/backups/choose-backups.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { serverIdsIn } from '../../fleet/state/queries.ts'

/** Returns the snapshots that a host has reported. */
export const snapshotsOnHost = (
  { hosts }: Pick<FleetState, 'hosts'>,
  host: HostId,
): readonly SnapshotFact[] => hosts.get(host)?.facts?.value.facts.snapshots ?? []

/**
 * Counts the cluster's servers that report a snapshot with this name. On etcd, each server takes its own at a
 * scheduled time.
 */
export const countServersWithSnapshot = (
  state: Pick<FleetState, 'hosts' | 'clusters'>,
  { cluster, name, incarnation }: Pick<Snapshot, 'cluster' | 'name' | 'incarnation'>,
): number => {
  const row = state.clusters.get(cluster)
  const reported = row === undefined ? [] : reportedSnapshotsOf(state, row)
  const same = reported.filter(
    ({ snapshot }) => snapshot.name === name && snapshot.incarnation === incarnation,
  )
  return new Set(same.map(({ host }) => host)).size // A server may report the same name twice.
}

/**
 * Returns a cluster's snapshots as its servers report them. Agent nodes take none, and their reports are
 * ignored: otherwise one could displace good backups and be sent the key that decrypts them.
 */
export const reportedSnapshotsOf = (
  state: Pick<FleetState, 'hosts'>,
  { resolved }: Pick<ClusterRow, 'resolved'>,
): readonly HostSnapshot[] =>
  serverIdsIn(resolved.roles).flatMap((host) =>
    snapshotsOnHost(state, host).map((snapshot) => ({ host, snapshot })),
  )
