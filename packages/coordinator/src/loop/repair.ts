import { type HostId, say } from '@drover/protocol'
import type { Context } from '../context.ts'
import type { ClusterRow } from '../store/clusters.ts'
import type { HostRow } from '../store/hosts.ts'
import { flapsOf } from '../world/flapping.ts'
import { awaitsWindow } from '../world/awaits-window.ts'
import { stillHeard } from '../world/still-heard.ts'
import { doAlone } from './do-alone.ts'
import { replaceHost } from './replace-host.ts'

/** Who approves what the spec's own policy asks for. */
const POLICY = 'repair in the spec'
/** A cluster that loses one server after the other has another fault than that one of them is dead. */
const PAUSE = 86_400_000

const MS = { m: 60_000, h: 3_600_000 } as const

const msOf = (after: string): number => Number.parseInt(after, 10) * (after.endsWith('h') ? MS.h : MS.m)

/** A server that is gone, for so many minutes. */
type Gone = { readonly host: HostRow; readonly minutes: number }

/** The servers that a cluster counts on. */
const serversOf = ({ settled: { roles, leaving = [] } }: ClusterRow): readonly HostId[] =>
  (Object.keys(roles) as HostId[]).filter((id) => roles[id] === 'server' && !leaving.includes(id))

/** The one server that is away while all others are connected: else the fault could lie on the way to them. */
const onlyAway = ({ world }: Context, cluster: ClusterRow): HostRow | null => {
  const servers = serversOf(cluster)
  const [away, ...more] = servers.filter((id) => world.live.get(id)?.online !== true)
  return away === undefined || more.length > 0 || servers.length < 3 ? null : (world.hosts.get(away) ?? null)
}

const isAtWork = ({ world }: Context, { name }: ClusterRow): boolean =>
  world.runs.get(name)?.endedAt === null && !awaitsWindow(world, name)

/** The server that nobody of its cluster has heard of for as long as the spec says. */
const goneFrom = (context: Context, cluster: ClusterRow): Gone | null => {
  const { world, now } = context
  const { repair: policy } = cluster.spec
  if (policy === undefined || isAtWork(context, cluster)) return null
  const host = onlyAway(context, cluster)
  // one that comes and goes may be back in a minute: it is named in status, and left alone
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

/** Why the cluster's last run rules out a repair without a person, or null. */
const againstRepair = ({ world, now }: Context, { name }: ClusterRow): string | null => {
  const run = world.runs.get(name)
  if (run?.approvedBy === POLICY && now() - run.startedAt < PAUSE)
    return 'it already replaced one within the last day'
  // A repair brings the cluster to its spec, which includes whatever that run didn't get to.
  return run?.state.kind === 'cancelled' ? `that would continue run ${run.id}, which was cancelled` : null
}

/** Whether a server of the cluster has been unreachable for as long as its spec's `repair` says. */
export const isRepairDue = (context: Context, cluster: ClusterRow): boolean =>
  goneFrom(context, cluster) !== null

/** Replaces the dead server of a cluster; throws the reason where a person has to do it. */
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
