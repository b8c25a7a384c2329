import { type Cluster, type HostId, STALE_AFTER } from '@drover/protocol'
import type { ClusterRow } from '../store/clusters.ts'
import { POLICY_TASKS, policyFailure } from '../world/tasks.ts'
import { copiesOf } from '../world/backups.ts'
import { stillGood } from '../world/kept.ts'
import type { World } from '../world/world.ts'
import { showCluster } from './cluster.ts'

type About = Parameters<typeof showCluster>[2]

/**
 * Lists every input of a cluster's view. They are never mutated in place, so they can be compared by
 * identity.
 */
const sourcesOf = (world: World, cluster: ClusterRow, { pending }: About): readonly unknown[] => [
  cluster,
  pending,
  world.plans.get(cluster.name),
  world.waiting.get(cluster.name),
  world.runs.get(cluster.name),
  world.networkChecks.get(cluster.name),
  world.copyErrors.get(cluster.name),
  ...copiesOf(world, cluster),
  ...POLICY_TASKS.map((task) => policyFailure(world, task, cluster.name)),
  ...Object.keys(cluster.settled.lost ?? {}).flatMap((id) => [
    world.hosts.get(id as HostId),
    world.live.get(id as HostId),
  ]),
  ...Object.keys(cluster.settled.roles).flatMap((key) => {
    const id = key as HostId
    return [
      world.hosts.get(id),
      world.live.get(id),
      world.firings.get(id),
      world.copyRefusals.get(id),
      world.goneAt.get(id),
      world.freeSpace.get(id),
    ]
  }),
]

/**
 * Returns when (ms) the view changes even with the same inputs, because a report goes stale or a schedule
 * comes due.
 */
const endOf = (
  world: World,
  { settled }: ClusterRow,
  { schedules, now }: { readonly schedules: Cluster['schedules']; readonly now: number },
): number =>
  Math.min(
    ...[
      ...Object.keys(settled.roles).map(
        (id) => (world.hosts.get(id as HostId)?.facts?.seenAt ?? 0) + STALE_AFTER.host + 1,
      ),
      ...schedules.map(({ nextAt }) => nextAt ?? Infinity),
    ].filter((at) => at > now),
  )

/**
 * A cached {@link clusterView}. It returns the same object while the cluster is unchanged, so polling a list
 * of hundreds is cheap.
 */
export const showKnownCluster = (world: World, cluster: ClusterRow, about: About): Cluster => {
  const { now } = about
  const { shown: known } = world.known
  const sources = sourcesOf(world, cluster, about)
  const before = stillGood(known.get(cluster.name), sources, now)
  if (before !== null) return before.made
  const made = showCluster(world, cluster, about)
  const to = endOf(world, cluster, { schedules: made.schedules, now })
  known.set(cluster.name, { sources, from: now, to, made })
  return made
}
