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

/** The approver recorded for automatic renewals, which the spec's upgrade window authorizes. */
const BY = 'upgrade.window in the spec'
/**
 * Hosts report their certificates only occasionally, so reports may still show the old ones after a renewal.
 */
const PAUSE = 30 * 86_400_000

/** Returns the earliest certificate expiry among the online hosts if it is soon, otherwise null. */
const firstEnd = ({ world, now }: Context, cluster: ClusterRow): number | null => {
  const isThere = (id: HostId): boolean => {
    const host = world.hosts.get(id)
    return host !== undefined && isHeard(world, host)
  }
  return endingSoon(world, cluster, now()).own.find(({ id }) => isThere(id))?.at ?? null
}

/** An unfinished or stopped run takes precedence over a renewal. */
const isAtRest = ({ world }: Context, { name }: ClusterRow): boolean => {
  const run = world.runs.get(name)
  return run === undefined || run.state.kind === 'done'
}

/**
 * Whether the cluster's certificates expire soon, its upgrade window is open, and no run takes precedence.
 */
export const isRenewalDue = (context: Context, cluster: ClusterRow): boolean =>
  isOpen(cluster.spec, context.now()) && isAtRest(context, cluster) && firstEnd(context, cluster) !== null

/** Renews the k3s certificates before they expire, because k3s itself only does so when it starts. */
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
