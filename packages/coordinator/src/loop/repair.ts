import { type HostId, say } from '@drover/protocol'
import type { Context } from '../context.ts'
import type { ClusterRow } from '../store/clusters.ts'
import type { HostRow } from '../store/hosts.ts'
import { flapsOf } from '../world/flapping.ts'
import { awaitsWindow } from '../world/awaits-window.ts'
import { stillHeard } from '../world/still-heard.ts'
import { doAlone } from './do-alone.ts'
import { replaceHost } from './replace-host.ts'

/** The approver recorded for repairs, which the spec's `repair` policy authorizes. */
const POLICY = 'repair in the spec'
/**
 * Repair at most once a day. A cluster that loses one server after another has a different problem than a
 * dead server.
 */
const PAUSE = 86_400_000

const MS = { m: 60_000, h: 3_600_000 } as const

const msOf = (after: string): number => Number.parseInt(after, 10) * (after.endsWith('h') ? MS.h : MS.m)

/** A server and how many minutes it has been unreachable. */
type Gone = { readonly host: HostRow; readonly minutes: number }

/** Returns the cluster's servers, except those that are leaving. */
const serversOf = ({ settled: { roles, leaving = [] } }: ClusterRow): readonly HostId[] =>
  (Object.keys(roles) as HostId[]).filter((id) => roles[id] === 'server' && !leaving.includes(id))

/**
 * Returns the offline server only if all others are connected. Otherwise the fault could be in the network
 * path to them.
 */
const onlyAway = ({ world }: Context, cluster: ClusterRow): HostRow | null => {
  const servers = serversOf(cluster)
  const [away, ...more] = servers.filter((id) => world.live.get(id)?.online !== true)
  return away === undefined || more.length > 0 || servers.length < 3 ? null : (world.hosts.get(away) ?? null)
}

const isAtWork = ({ world }: Context, { name }: ClusterRow): boolean =>
  world.runs.get(name)?.endedAt === null && !awaitsWindow(world, name)

/**
 * Returns the server that neither the coordinator nor its cluster has heard from for the spec's
 * `repair.after`.
 */
const goneFrom = (context: Context, cluster: ClusterRow): Gone | null => {
  const { world, now } = context
  const { repair: policy } = cluster.spec
  if (policy === undefined || isAtWork(context, cluster)) return null
  const host = onlyAway(context, cluster)
  // A flapping server may be back in a minute, so it is shown in the status but not replaced.
  if (
    host === null ||
    flapsOf(world, host.id, now()).length > 0 ||
    stillHeard(world, { cluster, host }, now()) !== null
  )
    return null
  const { onlineAt = now(), heardAt = onlineAt } = world.live.get(host.id) ?? {}
  const gone = now() - heardAt
  return gone < msOf(policy.after) ? null : { host, minutes: Math.floor(gone / MS.m) }
}

/** Why the cluster's last run rules out an automatic repair, or null. */
const againstRepair = ({ world, now }: Context, { name }: ClusterRow): string | null => {
  const run = world.runs.get(name)
  if (run?.approvedBy === POLICY && now() - run.startedAt < PAUSE)
    return 'it already replaced one within the last day'
  // A repair brings the cluster to its spec, which includes whatever that run didn't get to.
  return run?.state.kind === 'cancelled' ? `that would continue run ${run.id}, which was cancelled` : null
}

/** Whether a server of the cluster has been unreachable for the time set in the spec's `repair`. */
export const isRepairDue = (context: Context, cluster: ClusterRow): boolean =>
  goneFrom(context, cluster) !== null

/** Replaces a cluster's dead server. Throws the reason if the operator has to do it. */
export const repairCluster = async (context: Context, cluster: ClusterRow): Promise<void> => {
  const gone = goneFrom(context, cluster)
  if (gone === null) return
  const about = { host: gone.host.name, minutes: gone.minutes }
  await doAlone(context, cluster, {
    task: 'repair',
    by: POLICY,
    host: about.host,
    begun: say('repair.begun', { ...about, cluster: cluster.name }),
    blocked: (why) => say('repair.blocked', { ...about, why }),
    plan: async () =>
      againstRepair(context, cluster) ?? replaceHost(context, gone.host, { by: POLICY, unasked: true }),
  })
}
