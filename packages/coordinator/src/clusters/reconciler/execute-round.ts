import { type Message, createMessage, type Time } from '@drover/protocol'
import { commit } from '../../fleet/commit.ts'
import type { Context, OrderDeps } from '../../fleet/context.ts'
import type { RoundDecision } from '../../core/reconciler/decide-round.ts'
import { compactRun, agentsSkippedBy } from '../../core/run/run.ts'
import type { Changes } from '../../store/changes.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { RunRow } from '../../store/runs.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { removedMembersOf } from './removed-members.ts'
import { asRemovedHost } from '../../hosts/enrolment/remove-host.ts'
import { revokeClusterApiTokens } from '../../fleet/revoke-api-tokens.ts'
import type { ClosedRequest } from '../../store/requests.ts'
import {
  queueBackupsOfDeletedSnapshots,
  followUpOnRequest,
  requestOutcomeMessages,
  requestsClosedByRun,
} from './finish-requests.ts'
import { WAIT_RENEWAL_MS } from '../../core/planner/waits/timers.ts'
import { changesBeneath } from '../plans/other-runs.ts'
import { submitOrders } from '../../hosts/orders/submit-order.ts'

type Deps = OrderDeps & Pick<Context, 'backups' | 'uploads' | 'hostWaitTimeoutMs' | 'emitEvent'>

/** The decisions of one planner pass (round) for a cluster, and the cluster's run as it was before that pass. */
type DecidedPlanningRound = {
  readonly cluster: ClusterRow
  readonly run: RunRow | null
  readonly decision: RoundDecision
}

/**
 * Commits the decisions of one planner pass in a single transaction, then sends the steps to the hosts and
 * emits events if the run's state changed. If nothing changed, nothing is committed.
 */
export const executePlanningRound = async (context: Deps, decided: DecidedPlanningRound): Promise<void> => {
  const { cluster, run: before, decision } = decided
  const run = before === null ? null : updatedRun(before, decision, context.now())
  const served = decision.end === null ? [] : requestsClosedByRun(context, cluster.name, decision.end)
  const beneath = changesBeneath(context, run)
  await submitOrders(context, decision.send, {
    cluster,
    run,
    by: before?.approvedBy ?? 'request',
    save: async (changes) =>
      commit(context, {
        ...changes,
        runs: run === null ? [] : [compactRun(run), ...beneath.runs],
        requests: served,
        waits: changedWaits(context, cluster.name, decision),
        ...(await queueBackupsOfDeletedSnapshots(context, cluster.name, served)),
        ...(await clusterAfter(context, cluster, decision)),
      }),
  })
  if (run !== null && run.state.kind !== before?.state.kind) await emitRunEvents(context, run, served)
  for (const event of beneath.events) await context.emitEvent(event)
}

/**
 * Returns the update to the stored list of what a cluster is waiting for, or nothing if the list is unchanged
 * and no wait was renewed.
 */
const changedWaits = (
  { state }: Deps,
  cluster: string,
  { waiting }: RoundDecision,
): NonNullable<Changes['waits']> => {
  const before = state.waiting.get(cluster) ?? new Map<string, Time>()
  const since = new Map(Object.entries(waiting))
  const isSame =
    since.size === before.size &&
    [...since].every(([key, at]) => at - (before.get(key) ?? -Infinity) < WAIT_RENEWAL_MS)
  return isSame ? [] : [{ cluster, since }]
}

const updatedRun = (run: RunRow, { run: next, send }: RoundDecision, now: Time): RunRow | null => {
  if (next === null || (send.length === 0 && JSON.stringify(next.state) === JSON.stringify(run.state)))
    return null
  const isOver = next.state.kind === 'done' || next.state.kind === 'failed'
  return { ...run, ...next, endedAt: isOver ? now : null }
}

/**
 * Returns the changes to the cluster after a round: departed hosts are dropped, or the cluster is deleted and
 * its API tokens are revoked. A removed host that a database restore has brought back is removed again.
 */
const clusterAfter = async (context: Deps, cluster: ClusterRow, { end }: RoundDecision): Promise<Changes> => {
  if (end === null || end.resolved === cluster.resolved) return {}
  const hosts = removedMembersOf(context.state, cluster)
    .filter(({ id }) => end.resolved?.roles[id] === undefined)
    .map(asRemovedHost)
  return end.resolved === null
    ? { hosts, deletedClusters: [cluster.name], ...(await revokeClusterApiTokens(context, cluster.name)) }
    : {
        hosts,
        clusters: [{ ...cluster, resolved: end.resolved }],
      }
}

const emitRunEvents = async (context: Deps, run: RunRow, served: readonly ClosedRequest[]): Promise<void> => {
  for (const request of served) await followUpOnRequest(context, request)
  const { cluster, id } = run
  const message = runStateMessage(context, run)
  if (message !== null) await context.emitEvent({ at: context.now(), cluster, run: id, said: message })
  for (const details of served.flatMap((request) => requestOutcomeMessages(context, request)))
    await context.emitEvent({ at: context.now(), cluster, said: details })
}

const runStateMessage = ({ state: fleet, now }: Deps, run: RunRow): Message | null => {
  const { state, attempts, startedAt } = run
  if (state.kind === 'asking' || state.kind === 'failed') return state.said
  if (state.kind !== 'done') return null
  const actions = Object.values(attempts).reduce((sum, { done }) => sum + done, 0)
  const details = { actions, seconds: Math.round((now() - startedAt) / 1000) }
  const hosts = agentsSkippedBy(run).map((id) => hostNameOf(fleet, id))
  return hosts.length === 0
    ? createMessage('run.done', details)
    : createMessage('run.done.without', { ...details, hosts: hosts.join(', ') })
}
