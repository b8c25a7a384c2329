// What a run's start and end mean for its cluster's other runs and requests. `core/run/open-runs.ts` decides.
import { createMessage, type Finding, type Message, type Plan, type RequestOfKind } from '@drover/protocol'
import { claimNameOf } from '@drover/protocol/volumes'
import { finding } from '../../core/planner/finding.ts'
import { needsApproval } from '../../core/planner/requests.ts'
import { isClaimPending } from '../../core/planner/restore/recover-volumes.ts'
import { hostsDisruptedBy } from '../../core/review-new-plan.ts'
import {
  afterRunInFront,
  continuesAfter,
  keepsRecovery,
  type NewRun,
  staysBeneath,
  yieldTo,
} from '../../core/run/open-runs.ts'
import { configuresHosts } from '../../core/run/purpose.ts'
import { canRetryRun, compactRun, transitionRun } from '../../core/run/run.ts'
import { leaveClaim } from '../../core/volumes/claim-outcomes.ts'
import type { Context } from '../../fleet/context.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { openRequests, openRunsOf, recentRunsOf, recoveryRunOf } from '../../fleet/state/queries.ts'
import { supersedeQueuedOrders } from '../../hosts/orders/dispatch.ts'
import type { Changes } from '../../store/changes.ts'
import { readPlan } from '../../store/plans.ts'
import { type RequestRow, withdrawRequest } from '../../store/requests.ts'
import type { RunRow } from '../../store/runs.ts'

type Deps = Pick<Context, 'db' | 'state' | 'now'>

/** Divides a cluster's open runs by what a new run does with them. */
export const divideOpenRuns = (state: FleetState, cluster: string, next: NewRun) => {
  const { specRun } = state.clusters.get(cluster) ?? {}
  const { kept = [], replaced = [] } = Object.groupBy(openRunsOf(state, cluster), (run) =>
    staysBeneath({ ...run, isSpecRun: run.id === specRun }, next) ? 'kept' : 'replaced',
  )
  return { kept, replaced }
}

/** Says in a person's plan which runs would wait for its run, and then continue. */
export const noteInterruptions = (
  state: FleetState,
  cluster: string,
  next: Omit<NewRun, 'origin'>,
): readonly Finding[] =>
  divideOpenRuns(state, cluster, { ...next, origin: 'user' })
    .kept.filter((run) => continuesAfter(run, next.kind))
    .map(({ kind, id }) => finding('note', createMessage('finding.interrupts-request', { kind, run: id })))

/** A recovery must not undo what a person does with one of its claims meanwhile. */
const withoutClaimsOf = (
  run: RunRow,
  recovery: RequestRow & RequestOfKind<'recover'>,
  own: readonly RequestRow[],
): RequestRow => {
  const taken = own.flatMap(({ kind, params }) =>
    kind === 'restore-volumes' ? params.volumes.map(({ claim }) => claimNameOf(claim)) : [],
  )
  const claims = recovery.params.claims.map((one) =>
    isClaimPending(one) && taken.includes(one.claim)
      ? leaveClaim(one, run.cluster, `run ${run.id} has taken it over`)
      : one,
  )
  return { ...recovery, params: { ...recovery.params, claims } }
}

/** A request stays open if its run does. A recovery belongs to no plan, and can pass to the new run. */
const settleRequests = async (
  { db, state }: Deps,
  plan: Plan,
  { run, kept }: { readonly run: RunRow & NewRun; readonly kept: readonly RunRow[] },
): Promise<readonly RequestRow[]> => {
  const plans = await Promise.all(kept.map(({ planId }) => readPlan(db, planId)))
  const listed = [plan, ...plans].flatMap(({ requests }) => requests)
  const open = openRequests(state, plan.cluster).filter(needsApproval)
  const own = open.filter(({ id }) => plan.requests.includes(id))
  const serving = recoveryRunOf(state, plan.cluster) ?? run
  const hasRecovery = (kept.includes(serving) && !run.isRecovery) || keepsRecovery(serving, run)
  return open
    .filter(({ id }) => !listed.includes(id))
    .map((request) =>
      request.kind === 'recover' && hasRecovery
        ? withoutClaimsOf(run, request, own)
        : withdrawRequest(request, 'another plan has been approved'),
    )
}

/** A policy's run replaces a request without a person, so an event says that. */
const describeOthers = (run: RunRow, { kept, replaced }: ReturnType<typeof divideOpenRuns>): Message[] => [
  ...kept
    .filter((one) => continuesAfter(one, run.kind) && run.kind !== 'shutdown')
    .map(({ kind, id }) => createMessage('run.interrupts-request', { kind, run: id })),
  ...replaced
    .filter(({ kind, origin }) => run.origin !== 'user' && kind !== 'spec' && origin === 'user')
    .map(({ kind, id }) => createMessage('run.replaces-request', { kind, run: id })),
]

/** Returns what the approval of a plan changes in the cluster's earlier runs, their orders and requests. */
export const makeWayFor = async (context: Deps, run: RunRow, plan: Plan) => {
  const { state } = context
  const next = { ...run, isRecovery: plan.recovery !== undefined }
  const { kept, replaced } = divideOpenRuns(state, run.cluster, next)
  const earlier = recentRunsOf(state, run.cluster)
  // A spec run that has failed or was cancelled can still be retried afterwards.
  const ended = earlier.filter((one) => one.kind === 'spec' && one.endedAt !== null && canRetryRun(one))
  const hosts = configuresHosts(run.kind) ? hostsDisruptedBy(plan) : []
  const supersede = (one: RunRow): RunRow =>
    compactRun({ ...one, ...transitionRun(one, { kind: 'superseded', by: run.id }), endedAt: run.startedAt })
  return {
    runs: [...replaced.map(supersede), ...[...ended, ...kept].map((one) => yieldTo(one, run.kind, hosts))],
    orders: earlier.flatMap((one) => supersedeQueuedOrders(context, one, run.id)),
    requests: await settleRequests(context, plan, { run: next, kept }),
    messages: describeOthers(run, { kept, replaced }),
  }
}

/** Returns what changes in the open runs beneath a run, if that has ended. */
export const changesBeneath = (
  { state, now }: Deps,
  ended: RunRow | null,
): Required<Pick<Changes, 'runs' | 'events'>> => {
  if (ended === null || ended.endedAt === null) return { runs: [], events: [] }
  const open = openRunsOf(state, ended.cluster)
  const beneath = open.filter((_, at) => at < open.findIndex(({ id }) => id === ended.id))
  const runs = beneath.flatMap((run) => {
    const next = afterRunInFront(run, ended)
    return next === run ? [] : [{ ...run, ...next }]
  })
  const events = runs.map(({ id, cluster, state: to }) => ({
    at: now(),
    cluster,
    run: id,
    said: 'said' in to ? to.said : createMessage('run.resumed'),
  }))
  return { runs, events }
}
