// Stores what an approval means for the requests that its plan doesn't list. `core/run/interruptions.ts` decides.
import { createMessage, type Finding, type Message, type Plan, type RequestOfKind } from '@drover/protocol'
import { claimNameOf } from '@drover/protocol/volumes'
import { finding } from '../../core/planner/finding.ts'
import { needsApproval } from '../../core/planner/requests.ts'
import { isClaimPending } from '../../core/planner/restore/recover-volumes.ts'
import { type Approval, fateOfRequest, interruptsRun, isContinuable } from '../../core/run/interruptions.ts'
import { leaveClaim } from '../../core/volumes/claim-outcomes.ts'
import type { Context } from '../../fleet/context.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { openRequests } from '../../fleet/state/queries.ts'
import { parsePlanRow, readPlanRow } from '../../store/plans.ts'
import { type RequestRow, withdrawRequest } from '../../store/requests.ts'
import type { RunRow } from '../../store/runs.ts'

/** Says in a plan of the spec that its run would interrupt a request. */
export const noteInterruption = (
  { runs }: FleetState,
  cluster: string,
  isRecovery: boolean,
): readonly Finding[] => {
  const last = runs.get(cluster)
  return last !== undefined && interruptsRun({ kind: 'spec', isRecovery, last: { ...last, requests: [] } })
    ? [finding('note', createMessage('finding.interrupts-request', { kind: last.kind, run: last.id }))]
    : []
}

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

/** A policy's run replaces a stopped request without a person, so an event says that. */
const describeReplaced = (run: RunRow, approval: Approval, replaced: RunRow | null): readonly Message[] => {
  if (replaced?.state.kind !== 'superseded') return []
  const args = { kind: replaced.kind, run: replaced.id }
  if (interruptsRun(approval)) return [createMessage('run.interrupts-request', args)]
  return run.origin !== 'user' && replaced.kind !== 'spec' && replaced.origin === 'user'
    ? [createMessage('run.replaces-request', args)]
    : []
}

/** Returns the changed requests, and the events about them. */
export const settleOtherRequests = async (
  { db, state }: Pick<Context, 'db' | 'state'>,
  plan: Plan,
  { run, replaced }: { readonly run: RunRow; readonly replaced: RunRow | null },
): Promise<{ readonly requests: readonly RequestRow[]; readonly messages: readonly Message[] }> => {
  const last = state.runs.get(plan.cluster)
  const lastPlan =
    last === undefined || last.kind === 'spec' || replaced === null
      ? null
      : await readPlanRow(db, last.planId)
  const approval: Approval = {
    kind: run.kind,
    isRecovery: plan.recovery !== undefined,
    last: last && { ...last, requests: lastPlan === null ? [] : parsePlanRow(lastPlan).requests },
  }
  const { own = [], others = [] } = Object.groupBy(
    openRequests(state, plan.cluster).filter(needsApproval),
    ({ id }) => (plan.requests.includes(id) ? 'own' : 'others'),
  )
  const requests = others.flatMap((request): readonly RequestRow[] => {
    const fate = fateOfRequest(request, approval)
    if (fate === 'withdrawn') return [withdrawRequest(request, 'another plan has been approved')]
    if (request.kind === 'recover') return [withoutClaimsOf(run, request, own)]
    return fate === 'interrupted' && isContinuable(request)
      ? [{ ...request, params: { ...request.params, interruptedRun: last?.id } } as RequestRow]
      : []
  })
  return { requests, messages: describeReplaced(run, approval, replaced) }
}
