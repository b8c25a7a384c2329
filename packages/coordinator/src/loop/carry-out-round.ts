import { type Said, say, type Time } from '@drover/protocol'
import { commit } from '../commit.ts'
import type { Context } from '../context.ts'
import type { Round } from '../core/loop/decide-round.ts'
import { keptRun, leftBy } from '../core/run/run.ts'
import type { Changes } from '../store/changes.ts'
import type { ClusterRow } from '../store/clusters.ts'
import type { RunRow } from '../store/runs.ts'
import { nameOf } from '../world/name-of.ts'
import { makeOrders, sendNew } from './dispatch.ts'
import { endTokensOf } from './end-tokens.ts'
import type { ClosedRequest } from './requests.ts'
import { copyDeletionsOf, lookAfter, outcomeOf, servedBy } from './served-requests.ts'

/** A cluster's decided round, and its run as it was before the round. */
export type Decided = { readonly cluster: ClusterRow; readonly run: RunRow | null; readonly round: Round }

/**
 * Commits a round's decisions in one transaction, then sends its orders and emits events for what has ended.
 * A round that changes nothing commits nothing.
 */
export const carryOutRound = async (context: Context, decided: Decided): Promise<void> => {
  const { cluster, run: before, round } = decided
  const run = before === null ? null : movedRun(before, round, context.now())
  const served = round.end === null ? [] : servedBy(context, cluster.name, round.end)
  const made = await makeOrders(context, {
    cluster,
    run,
    actions: round.send,
    by: before?.approvedBy ?? 'request',
  })
  await commit(context, {
    ...made,
    runs: run === null ? [] : [keptRun(run)],
    requests: served,
    waits: changedWaits(context, cluster.name, round),
    ...(await copyDeletionsOf(context, cluster.name, served)),
    ...(await clusterAfter(context, cluster, round)),
  })
  await sendNew(context, made)
  if (run !== null && run.state.kind !== before?.state.kind) await tell(context, run, served)
}

/** Returns the change to a cluster's stored waits, or none if they are unchanged. */
const changedWaits = (
  { world }: Context,
  cluster: string,
  { waiting }: Round,
): NonNullable<Changes['waits']> => {
  const before = world.waiting.get(cluster) ?? new Map<string, Time>()
  const since = new Map(Object.entries(waiting))
  const isSame = since.size === before.size && [...since.keys()].every((key) => before.has(key))
  return isSame ? [] : [{ cluster, since }]
}

const movedRun = (run: RunRow, { run: next, send }: Round, now: Time): RunRow | null => {
  if (next === null || (send.length === 0 && JSON.stringify(next.state) === JSON.stringify(run.state)))
    return null
  const isOver = next.state.kind === 'done' || next.state.kind === 'failed'
  return { ...run, ...next, endedAt: isOver ? now : null }
}

/**
 * Returns the changes to the cluster when its run ends: departed hosts are dropped, or the cluster is deleted
 * and its API tokens are revoked.
 */
const clusterAfter = async (context: Context, cluster: ClusterRow, { end }: Round): Promise<Changes> => {
  if (end === null || end.settled === cluster.settled) return {}
  return end.settled === null
    ? { deletedClusters: [cluster.name], ...(await endTokensOf(context, cluster.name)) }
    : { clusters: [{ ...cluster, settled: end.settled }] }
}

const tell = async (context: Context, run: RunRow, served: readonly ClosedRequest[]): Promise<void> => {
  for (const request of served) await lookAfter(context, request)
  const { cluster, id } = run
  const said = saidOf(context, run)
  if (said !== null) await context.tell({ at: context.now(), cluster, run: id, said })
  for (const about of served.flatMap((request) => outcomeOf(context, request)))
    await context.tell({ at: context.now(), cluster, said: about })
}

const saidOf = ({ world, now }: Context, run: RunRow): Said | null => {
  const { state, attempts, startedAt } = run
  if (state.kind === 'asking' || state.kind === 'failed') return state.said
  if (state.kind !== 'done') return null
  const actions = Object.values(attempts).reduce((sum, { done }) => sum + done, 0)
  const about = { actions, seconds: Math.round((now() - startedAt) / 1000) }
  const hosts = leftBy(run).map((id) => nameOf(world, id))
  return hosts.length === 0
    ? say('run.done', about)
    : say('run.done.without', { ...about, hosts: hosts.join(', ') })
}
