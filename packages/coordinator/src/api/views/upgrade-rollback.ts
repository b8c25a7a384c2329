import {
  canDowngradeInPlace,
  compareK3sVersions,
  datastoreOf,
  type HostId,
  type Message,
  createMessage,
} from '@drover/protocol'
import { preUpgradeSnapshotName } from '../../core/planner/upgrade/rollback.ts'
import { canRetryRun } from '../../core/run/run.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { RunRow } from '../../store/runs.ts'
import { reportedSnapshotsOf } from '../../fleet/state/reported-snapshots.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'

/** Returns true if some hosts run the spec's k3s release and others don't. */
const isPartlyUpgraded = (
  { hosts }: Pick<FleetState, 'hosts'>,
  { spec, settled: resolved }: ClusterRow,
): boolean => {
  const all = (Object.keys(resolved.roles) as HostId[]).flatMap(
    (id) => hosts.get(id)?.facts?.value.facts.k3s ?? [],
  )
  const isNew = ({ runs }: (typeof all)[number]): boolean => runs === spec.k3s.version
  return all.some(isNew) && all.some((k3s) => !isNew(k3s) || k3s.state !== 'active')
}

/**
 * Explains how to roll back to the previous k3s version when a run has stopped during an upgrade, based on
 * the pre-upgrade snapshot. Returns null if there is nothing to roll back.
 */
export const upgradeRollbackHint = (
  state: Pick<FleetState, 'hosts' | 'clusters'>,
  run: RunRow,
): Message | null => {
  const cluster = state.clusters.get(run.cluster)
  if (cluster === undefined || !canRetryRun(run)) return null
  const { spec, settled: resolved } = cluster
  const want = spec.k3s.version
  const namePrefix = preUpgradeSnapshotName(want, resolved.incarnation)
  const preUpgrade = reportedSnapshotsOf(state, cluster).find(({ snapshot }) =>
    snapshot.name.startsWith(namePrefix),
  )?.snapshot
  if (
    preUpgrade === undefined ||
    preUpgrade.version === '' ||
    compareK3sVersions(preUpgrade.version, want) >= 0
  )
    return null
  if (preUpgrade.at < run.startedAt && !isPartlyUpgraded(state, cluster)) return null
  const have = preUpgrade.version
  return canDowngradeInPlace({ from: want, to: have }, datastoreOf(spec) === 'etcd')
    ? createMessage('run.back', { have })
    : createMessage('run.back.snapshot', { have, cluster: run.cluster, snapshot: preUpgrade.name })
}
