import { type HostId, say } from '@drover/protocol'
import type { Context } from '../context.ts'
import { isOpen } from '../core/planner/upgrade/window.ts'
import { dayOf } from '../day-of.ts'
import type { ClusterRow } from '../store/clusters.ts'
import { readServed } from '../store/requests.ts'
import { endingSoon } from '../world/ending-soon.ts'
import { isHeard } from '../world/world.ts'
import { doAlone } from './do-alone.ts'
import { askRotation } from './rotate.ts'

/** Who approves what the spec's own window is for. */
const BY = 'upgrade.window in the spec'
/** Hosts tell their certificates now and then: what they told before the last renewal says nothing. */
const PAUSE = 30 * 86_400_000

/** When the first certificate ends of a host that is there, if that is soon; null: none does. */
const firstEnd = ({ world, now }: Context, cluster: ClusterRow): number | null => {
  const isThere = (id: HostId): boolean => {
    const host = world.hosts.get(id)
    return host !== undefined && isHeard(world, host)
  }
  return endingSoon(world, cluster, now()).own.find(({ id }) => isThere(id))?.at ?? null
}

/** One thing at a time: whatever a run still has to do, or somebody has stopped, comes first. */
const isAtRest = ({ world }: Context, { name }: ClusterRow): boolean => {
  const run = world.runs.get(name)
  return run === undefined || run.state.kind === 'done'
}

/** Whether certificates of the cluster expire soon, its upgrade window is open, and no run comes first. */
export const isRenewalDue = (context: Context, cluster: ClusterRow): boolean =>
  isOpen(cluster.spec, context.now()) && isAtRest(context, cluster) && firstEnd(context, cluster) !== null

/** Renews k3s's certificates before they expire: k3s itself does so only when it starts. */
export const renewCertificates = async (context: Context, cluster: ClusterRow): Promise<void> => {
  const { db, now } = context
  const ends = firstEnd(context, cluster)
  const lately = await readServed(db, { cluster: cluster.name, kind: 'rotate', since: now() - PAUSE })
  if (ends === null || lately.some(({ params }) => 'what' in params && params.what === 'certificates')) return
  const about = { cluster: cluster.name, date: dayOf(ends) }
  await doAlone(context, cluster, {
    task: 'renew-certificates',
    by: BY,
    begun: say('renewal.begun', about),
    blocked: (why) => say('renewal.blocked', { ...about, why }),
    plan: () => askRotation(context, cluster, { what: 'certificates', by: BY, inWindow: true }),
  })
}
