// Says what holds a cluster's other work, and what frees it.
import type { HostId } from '@drover/protocol'
import { formatRemedies, type Remedy } from '@drover/protocol/health'
import { awaitsPerson, isChangingHosts } from '../../core/run/activity.ts'
import { type Circumstances, continuationOf } from '../../core/run/continuation.ts'
import { halfChangedHostsOf, unansweredChangesOf } from '../../core/run/half-changed.ts'
import { isLeftAloneBy } from '../../core/run/open-runs.ts'
import type { PolicyTask, RunKind } from '../../core/run/purpose.ts'
import type { RunRow } from '../../store/runs.ts'
import { clusterActivityOf, goalsOf, mayGoAhead } from './activity.ts'
import { hostsWithUnknownRevision } from './applied-revisions.ts'
import { defineFeatureState, deleteKey } from './feature-state.ts'
import type { FleetState } from './fleet-state.ts'
import { hostNameOf } from './host-name.ts'
import { hasMovedServer } from './new-addresses.ts'
import { isOffline } from './queries.ts'

/** Returns the command that continues a stopped run. */
export const continuationNow = (
  state: FleetState,
  run: RunRow,
  outdatedMove?: Circumstances['outdatedMove'],
): Remedy => {
  const resolved = state.clusters.get(run.cluster)?.resolved
  const isInFront = state.runs.get(run.cluster)?.id === run.id
  const waits = isInFront ? (state.plans.get(run.cluster)?.waits ?? []) : []
  return continuationOf(run, {
    waits: waits.map(({ reason }) => reason.code),
    hasMovedServer: resolved !== undefined && hasMovedServer(state, resolved),
    outdatedMove,
  })
}

/** Cancelling the spec's run frees nothing, because its change stays in the spec. */
const describeStoppedGoal = (state: FleetState, run: RunRow): string => {
  const { id, cluster } = run
  const orEnd = state.specRuns.get(cluster)?.id === id ? '' : `, or end the run with drover cancel ${id}`
  if (!awaitsPerson(run)) return `run ${id} waits for a host that is away: bring that back${orEnd}`
  return `run ${id} has stopped: continue it with ${formatRemedies([continuationNow(state, run)])}${orEnd}`
}

/** Says why work that may not go ahead must wait, and what frees it. */
export const describeHold = (state: FleetState, cluster: string): string => {
  const activity = clusterActivityOf(state, cluster)
  const status = `(drover status ${cluster})`
  if (activity === 'off') return `${cluster} is shut down: turn its hosts on ${status}`
  if (activity === 'starting') return `${cluster} is starting: wait until all its hosts are on ${status}`
  if (isChangingHosts(activity)) return `a run is changing ${cluster}: wait until that has ended ${status}`
  const goal = goalsOf(state, cluster).at(-1)
  if (goal === undefined) return `a host of ${cluster} is restarting: wait until it is back ${status}`
  return activity === 'scheduled'
    ? `run ${goal.id} waits for the window, and goes first`
    : describeStoppedGoal(state, goal)
}

/** Any automatic plan would take the hosts back to the stored spec. */
export const findUnknownRevisionHold = (state: FleetState, name: string): string | undefined => {
  const cluster = state.clusters.get(name)
  return cluster !== undefined && hostsWithUnknownRevision(state, cluster).length > 0
    ? "the hosts have a later spec than the coordinator's restored database, so apply your newest first"
    : undefined
}

/** OS updates, a patch or catching up. Without `hosts`, it changes all members. */
type RoutineChange = {
  readonly kind: RunKind
  readonly origin: PolicyTask
  readonly hosts?: readonly HostId[]
}

/**
 * Returns why a routine change must wait, and what frees it. A stopped goal holds it only if the change would
 * continue or replace that goal, or touch a host that it has left half changed.
 */
export const findRoutineHold = (
  state: FleetState,
  cluster: string,
  change: RoutineChange,
): string | undefined => {
  if (mayGoAhead(state, cluster, 'needs-no-goal')) return undefined
  if (!mayGoAhead(state, cluster, 'routine-change')) return describeHold(state, cluster)
  const goal = goalsOf(state, cluster).findLast((run) => {
    const isSpecRun = state.specRuns.get(cluster)?.id === run.id
    if (!isLeftAloneBy({ ...run, isSpecRun }, change)) return true
    const held = halfChangedHostsOf(run)
    return change.hosts?.some((id) => held.has(id)) ?? held.size > 0
  })
  return goal && describeStoppedGoal(state, goal)
}

/** Returns the hosts that open goals have left half changed, each with the reason and what frees it. */
export const hostsHeldByGoals = (state: FleetState, cluster: string): ReadonlyMap<HostId, string> =>
  new Map(
    goalsOf(state, cluster).flatMap((run) =>
      [...unansweredChangesOf(run)]
        .filter(([id]) => isOffline(state, id))
        .map(([id, change]): [HostId, string] => [
          id,
          `${hostNameOf(state, id)} hasn't returned from its ${change} in run ${run.id}: bring it back, or end that run with drover cancel ${run.id}`,
        ]),
    ),
  )

/** What holds each policy whose work is due, by cluster name. */
export const policyHoldsOf = defineFeatureState(
  () => new Map<string, Partial<Record<PolicyTask, string | undefined>>>(),
  { onClusterDeleted: deleteKey },
)

/** Unlike a policy's failure, a hold needs no attention by itself, and delays nothing once it is over. */
export const policyHold = (state: FleetState, task: PolicyTask, cluster: string): string | undefined =>
  policyHoldsOf(state).get(cluster)?.[task]
