import { createMessage, formatNameList, MINUTE_MS } from '@drover/protocol'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { readRuns } from '../../store/runs.ts'
import { isAbsenceExpected } from '../../hosts/sessions/expected-absence.ts'
import { flappingDisconnectTimes } from '../../hosts/sessions/flapping.ts'
import { livenessSeenByCluster } from '../../clusters/confirmed-node.ts'
import { planAndAutoApprove, type PolicyDeps } from './auto-approve.ts'
import { planHostReplacement } from '../../clusters/replace-host.ts'
import { canRegainQuorum, hasVote } from '../../core/quorum/judge-quorum.ts'
import { quorumOfCluster } from '../../fleet/state/quorum.ts'
import { serverIdsIn } from '../../fleet/state/queries.ts'
import { hostsHeldByGoals } from '../../fleet/state/holds.ts'
import { parseDurationMs } from '../../core/run/absence.ts'

/** The approver recorded for repairs, which the spec's `repair` policy authorizes. */
const APPROVER = 'repair in the spec'
/**
 * Repair at most once a day. A cluster that loses one server after another has a different problem than a
 * dead server.
 */
const MIN_REPAIR_INTERVAL_MS = 86_400_000

/** A server and how many minutes it has been unreachable. */
type DeadServer = { readonly host: HostRow; readonly minutes: number }

/** Returns the offline servers that the cluster counts on, those with a vote first. None without a quorum. */
const offlineServersOf = ({ state, now }: PolicyDeps, cluster: ClusterRow): readonly HostRow[] => {
  const { roles, leaving = [], lost = {} } = cluster.resolved
  const absent = serverIdsIn(roles).filter(
    (id) => state.live.get(id)?.online !== true && lost[id] === undefined,
  )
  if (absent.length === 0) return []
  const quorum = quorumOfCluster(state, cluster, now())
  if (!canRegainQuorum(quorum)) return []
  const voters = absent.filter((id) => hasVote(quorum, id))
  const others = absent.filter((id) => !voters.includes(id) && !leaving.includes(id))
  return [...voters, ...others].flatMap((id) => state.hosts.get(id) ?? [])
}

/** A second unreachable server holds a repair, because the fault could then be in the network path to them. */
export const findRepairHold = (context: PolicyDeps, cluster: ClusterRow): string | undefined => {
  const names = offlineServersOf(context, cluster).map(({ name }) => name)
  return names.length > 1
    ? `${formatNameList(names)} are unreachable, which may be the network's fault`
    : undefined
}

/**
 * Returns the server that neither the coordinator nor its cluster has been able to reach for the spec's
 * `repair.after`.
 */
const findDeadServer = (context: PolicyDeps, cluster: ClusterRow): DeadServer | null => {
  const { state, now } = context
  const { repair: policy } = cluster.spec
  if (policy === undefined) return null
  const [host] = offlineServersOf(context, cluster)
  // A flapping server may be back in a minute, so it is shown in the status but not replaced.
  if (
    host === undefined ||
    isAbsenceExpected(state, host.id, now()) ||
    flappingDisconnectTimes(state, host.id, now()).length > 0 ||
    livenessSeenByCluster(state, { cluster, host }, now()) !== null
  )
    return null
  const { onlineAt = now(), lastMessageAt = onlineAt } = state.live.get(host.id) ?? {}
  const dead = now() - lastMessageAt
  return dead < parseDurationMs(policy.after) ? null : { host, minutes: Math.floor(dead / MINUTE_MS) }
}

const hasRepairedRecently = async ({ db, now }: PolicyDeps, { name }: ClusterRow): Promise<boolean> => {
  const [last] = await readRuns(db, { cluster: name, origin: 'repair', limit: 1 })
  return last !== undefined && now() - last.startedAt < MIN_REPAIR_INTERVAL_MS
}

/** Whether a server of the cluster has been unreachable for the time set in the spec's `repair`. */
export const isRepairDue = (context: PolicyDeps, cluster: ClusterRow): boolean =>
  findDeadServer(context, cluster) !== null

/** Replaces a cluster's dead server. Throws the reason if the operator has to do it. */
export const repairCluster = async (context: PolicyDeps, cluster: ClusterRow): Promise<void> => {
  const dead = findDeadServer(context, cluster)
  if (dead === null || findRepairHold(context, cluster) !== undefined) return
  const args = { host: dead.host.name, minutes: dead.minutes }
  await planAndAutoApprove(context, cluster, {
    task: 'repair',
    kind: 'upkeep',
    by: APPROVER,
    host: args.host,
    startedMessage: createMessage('repair.begun', { ...args, cluster: cluster.name }),
    blockedMessage: (why) => createMessage('repair.blocked', { ...args, why }),
    plan: async () =>
      (await hasRepairedRecently(context, cluster))
        ? 'it already replaced one within the last day'
        : (hostsHeldByGoals(context.state, cluster.name).get(dead.host.id) ??
          planHostReplacement(context, dead.host, { by: APPROVER, unasked: true })),
  })
}
