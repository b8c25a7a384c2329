import type { SnapshotFact, SnapshotResponse } from '@drover/protocol'
import { backupKey } from '../../store/backups/backups.ts'
import { isFromBeforeEtcd } from '../../backups/catalog/cluster-backups.ts'
import { listedBackupName } from '../../backups/snapshots/find-backup.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { isGivenUp } from '../../fleet/state/replaced-hosts.ts'

type IsListed = (snapshot: { readonly cluster: string }) => boolean

/** Lists the snapshots on hosts and the backups on the coordinator, of all clusters or one, newest first. */
export const snapshotsView = (state: FleetState, only?: string): SnapshotResponse[] => {
  const isListed: IsListed = ({ cluster }) => (only ?? cluster) === cluster
  const onHosts = snapshotsOnHosts(state, isListed)
  const seen = new Set(onHosts.map(snapshotKey))
  const backupOnly = [...state.backups.values()]
    .filter(({ snapshot }) => isListed(snapshot) && !seen.has(snapshotKey(snapshot)))
    .map(({ snapshot, since, damage }): SnapshotResponse => ({
      ...snapshot,
      opens: null,
      host: null,
      copied: damage === undefined ? since : null,
      ...(damage === undefined ? {} : { damage }),
    }))
  const current = [...onHosts, ...backupOnly].map((snapshot) => markIfBeforeEtcd(state, snapshot))
  return [...current, ...earlierBackups(state).filter(isListed)].toSorted((a, b) => b.at - a.at)
}

const markIfBeforeEtcd = (state: FleetState, snapshot: SnapshotResponse): SnapshotResponse => {
  const cluster = state.clusters.get(snapshot.cluster)
  return cluster !== undefined && isFromBeforeEtcd(state, cluster, snapshot)
    ? { ...snapshot, beforeEtcd: true }
    : snapshot
}

const earlierBackups = (state: FleetState): readonly SnapshotResponse[] =>
  [...state.earlierBackups.values()].map((backup) => ({
    ...backup.snapshot,
    name: listedBackupName(state, backup),
    opens: null,
    host: null,
    copied: backup.since,
    earlierCluster: true,
  }))

/**
 * Returns true for a snapshot left on a host by a deleted cluster: it is older than the current cluster of
 * that name, and that cluster's token can't decrypt it.
 */
const isLeftOver = ({ clusters }: FleetState, { cluster, opens, at }: SnapshotFact): boolean =>
  !opens && at < (clusters.get(cluster)?.createdAt ?? 0)

const snapshotKey = ({
  cluster,
  name,
  sha256,
}: Pick<SnapshotResponse, 'cluster' | 'name' | 'sha256'>): string => `${cluster} ${name} ${sha256}`

const snapshotsOnHosts = (state: FleetState, isListed: IsListed): readonly SnapshotResponse[] =>
  [...state.hosts.values()]
    .filter((host) => host.state !== 'revoked' && !isGivenUp(state, host))
    .flatMap(({ name, facts }) =>
      (facts?.value.facts.snapshots ?? []).filter(isListed).map((snapshot) => ({
        ...snapshot,
        host: name,
        copied: backedUpAt(state, snapshot),
        ...(isLeftOver(state, snapshot) ? { earlierCluster: true as const } : {}),
      })),
    )

const backedUpAt = (
  { backups }: FleetState,
  { cluster, name, sha256 }: Pick<SnapshotResponse, 'cluster' | 'name' | 'sha256'>,
): number | null => {
  const backup = backups.get(backupKey(cluster, name))
  return backup?.snapshot.sha256 === sha256 && backup.damage === undefined ? backup.since : null
}
