import { compareVersions, datastoreOf, type HostId, type Said, say } from '@drover/protocol'
import { canGoBack, snapshotBefore } from '../core/planner/upgrade/way-back.ts'
import { canRetry } from '../core/run/run.ts'
import type { ClusterRow } from '../store/clusters.ts'
import type { RunRow } from '../store/runs.ts'
import { toldSnapshots } from '../world/told-snapshots.ts'
import type { World } from '../world/world.ts'

/** Returns true if some hosts run the spec's k3s release and others don't. */
const isHalfWay = ({ hosts }: Pick<World, 'hosts'>, { spec, settled }: ClusterRow): boolean => {
  const all = (Object.keys(settled.roles) as HostId[]).flatMap(
    (id) => hosts.get(id)?.facts?.value.facts.k3s ?? [],
  )
  const isNew = ({ runs }: (typeof all)[number]): boolean => runs === spec.k3s.version
  return all.some(isNew) && all.some((k3s) => !isNew(k3s) || k3s.state !== 'active')
}

/**
 * Explains how to roll back to the previous k3s version when a run has stopped during an upgrade, based on
 * the pre-upgrade snapshot. Returns null if there is nothing to roll back.
 */
export const wayBack = (world: Pick<World, 'hosts' | 'clusters'>, run: RunRow): Said | null => {
  const cluster = world.clusters.get(run.cluster)
  if (cluster === undefined || !canRetry(run)) return null
  const { spec, settled } = cluster
  const want = spec.k3s.version
  const before = snapshotBefore(want, settled.incarnation)
  const taken = toldSnapshots(world, cluster).find(({ snapshot }) =>
    snapshot.name.startsWith(before),
  )?.snapshot
  if (taken === undefined || taken.version === '' || compareVersions(taken.version, want) >= 0) return null
  if (taken.at < run.startedAt && !isHalfWay(world, cluster)) return null
  const have = taken.version
  return canGoBack({ from: want, to: have }, datastoreOf(spec) === 'etcd')
    ? say('run.back', { have })
    : say('run.back.snapshot', { have, cluster: run.cluster, snapshot: taken.name })
}
