import { type Cluster, type Settled, STALE_AFTER } from '@drover/protocol'
import { apiUrl } from '../core/planner/servers/api-url.ts'
import { onceFor } from '../once-for.ts'
import type { ClusterRow } from '../store/clusters.ts'
import { seenByServers } from '../world/view.ts'
import type { World } from '../world/world.ts'
import { showAddons } from './addons.ts'
import { showEtcd } from './etcd.ts'
import { findRefusedCopies } from './refused-copies.ts'
import { showSchedules } from './schedules.ts'
import { showMembers } from './members.ts'
import { showVip } from './vip.ts'
import { showFinding, showWait } from './wait.ts'
import { findWhatComes } from './what-comes.ts'

const showWhy = onceFor((why: Settled['why']): Cluster['why'] =>
  why.map((said) => ({ code: said.code, args: { ...said.args } })),
)

/** Builds a cluster's API response as of `now` (ms). `pending` is the ID of a plan that awaits approval. */
export const showCluster = (
  world: World,
  cluster: ClusterRow,
  about: { readonly now: number; readonly pending: string | null },
): Cluster => {
  const { now, pending } = about
  const sight = seenByServers(world, cluster)
  const plan = world.plans.get(cluster.name)
  const since = world.waiting.get(cluster.name)
  const { api } = sight
  const schedules = showSchedules(world, cluster, now)
  const etcd = showEtcd(world, cluster, now)
  const fresh = api !== undefined && now - api.seenAt <= STALE_AFTER.host
  return {
    name: cluster.name as Cluster['name'],
    spec: cluster.spec,
    revision: cluster.revision,
    incarnation: cluster.settled.incarnation,
    apiEndpoint: apiUrl(cluster.settled.apiEndpoint),
    api: fresh ? api.value : 'unknown',
    ...showVip(world, cluster, now),
    members: showMembers({ world, cluster, sight, now }),
    etcd,
    schedules,
    ...(cluster.spec.addons === undefined ? {} : { addons: [...showAddons(world, cluster)] }),
    why: showWhy(cluster.settled.why),
    run: (world.runs.get(cluster.name)?.id ?? null) as Cluster['run'],
    pending: pending as Cluster['pending'],
    waits: (plan?.waits ?? []).map((wait) => showWait(world, wait, since?.get(wait.key) ?? null)),
    findings: [
      ...(plan?.findings ?? []),
      ...findWhatComes(world, cluster, { schedules, etcd, now }),
      ...findRefusedCopies(world, cluster),
    ].map((finding) => showFinding(world, finding)),
    createdAt: cluster.createdAt,
  }
}
