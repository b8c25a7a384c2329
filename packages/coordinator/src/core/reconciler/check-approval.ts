import {
  type Action,
  canonicalJson,
  type Plan,
  type HostId,
  type Json,
  type PlannerInput,
  type Run,
  isStepKind,
} from '@drover/protocol'
import { isDisruptive } from '../planner/actions/action.ts'
import { isRunActive } from '../run/run.ts'
import { stepDefinitionOf } from '../planner/step-of.ts'

/** How many times a failed step may be resent under one approval. */
export const MAX_STEP_RETRIES = 3

/** The state that an action is checked against. `run` and `plan` are null if nothing is approved. */
export type ApprovalContext = {
  readonly run: Run | null
  readonly plan: Plan | null
  /** How many server failures the cluster tolerates now. */
  readonly tolerates: number
  /** Servers that hold cluster data but don't vote, while the others have quorum. Omitted when empty. */
  readonly voteless?: ReadonlySet<HostId>
  /** How many times each action was sent for a request. */
  readonly tried: NonNullable<PlannerInput['tried']>
}

/**
 * Whether an action may be sent. `yes`: it was approved. `retry`: it is within the approved retries.
 * `compensation`: it removes a stuck etcd learner that this plan added. `ask`: the operator must decide.
 */
type ApprovalVerdict = 'yes' | 'retry' | 'compensation' | 'ask'

/**
 * Returns the key that matches an action to the approved plan: the action's own key, unless its step defines
 * `approvalIdentity`.
 */
export const approvalKeyOf = ({ key, kind, host, params }: Action): string => {
  // A stored plan may have a step that no longer exists.
  const identity = isStepKind(kind) ? stepDefinitionOf(kind).approvalIdentity?.(params, host) : undefined
  return identity === undefined ? key : `${kind} ${canonicalJson(identity as Json)}`
}

/**
 * For each planned action: how often it occurs in the plan (`lines`), and how many server failures the
 * cluster should tolerate just before it (`before`).
 */
type ApprovedActions = ReadonlyMap<string, { readonly lines: number; readonly before: number }>

/** A cluster that is being deleted doesn't need to stay available. */
const deletesCluster = (plan: Plan | null): boolean =>
  plan?.phases.some(({ lines }) =>
    lines.some(({ action }) => action.kind === 'k3s.uninstall' && action.params.request !== undefined),
  ) === true

const readApproved = (plan: Plan | null): ApprovedActions => {
  const approved = new Map<string, { readonly lines: number; readonly before: number }>()
  const isDeletion = deletesCluster(plan)
  let tolerated = 0
  for (const phase of plan?.phases ?? []) {
    for (const { action } of phase.lines) {
      const { lines, before } = approved.get(approvalKeyOf(action)) ?? { lines: 0, before: Infinity }
      approved.set(approvalKeyOf(action), { lines: lines + 1, before: Math.min(before, tolerated) })
    }
    if (!isDeletion) tolerated = phase.lines.at(-1)?.tolerates ?? tolerated
  }
  return approved
}

const verdictByAttempts = (sent: number, lines: number, retries: number): ApprovalVerdict => {
  if (sent < lines) return 'yes'
  return sent < lines + retries ? 'retry' : 'ask'
}

/**
 * Allows an action that isn't listed in the plan to be sent once, plus the retries. While a plan is
 * executing, attempts are counted per run, so resuming the run resets them.
 */
const verdictByOwnAttempts = ({ run, tried }: ApprovalContext, { key }: Action): ApprovalVerdict =>
  verdictByAttempts(
    (run !== null && isRunActive(run) ? run.attempts : tried)[key]?.sent ?? 0,
    1,
    MAX_STEP_RETRIES,
  )

/**
 * True if the action changes a host while the cluster tolerates fewer failures than the plan predicted. If
 * that host is itself a non-voting server, its missing vote is excused, because changing it loses no further
 * vote.
 */
export const isBelowPlannedTolerance = (
  { tolerates, voteless }: Pick<ApprovalContext, 'tolerates' | 'voteless'>,
  { change }: Pick<Action, 'change'>,
  before: number,
): boolean => change !== null && tolerates + (voteless?.has(change) === true ? 1 : 0) < before

type ApprovedRun = { readonly run: Run; readonly plan: Plan }
export type RunContext = ApprovalContext & ApprovedRun

/**
 * A leaving agent waits for its own drain, so a server that the plan removes after it can be gone first. For
 * such an agent, this lowers the planned tolerance to what is left after the removal steps sent so far.
 */
const afterRemovals = ({ run, plan }: ApprovedRun, { change }: Action, before: number): number => {
  const { roles, leaving = [] } = plan.resolved
  const isLeaving = (id: HostId | null): id is HostId => id !== null && leaving.includes(id)
  if (!isLeaving(change) || roles[change] === 'server') return before
  return plan.phases
    .flatMap(({ lines }) => lines)
    .filter(({ action }) => isLeaving(action.change) && run.attempts[action.key] !== undefined)
    .reduce((lowest, { tolerates }) => Math.min(lowest, tolerates), before)
}

/**
 * True if the action is a declared follow-up to a step in the approved plan, such as deleting stale Nodes
 * after a restore. A follow-up may not disrupt a current cluster member.
 */
const followsApprovedStep = ({ phases, resolved }: Plan, { authority, change }: Action): boolean =>
  authority?.kind === 'follow-up' &&
  (change === null || !Object.hasOwn(resolved.roles, change)) &&
  phases.some(({ lines }) =>
    lines.some(({ action }) =>
      authority.after.some(
        ({ kind, params = {} }) => action.kind === kind && hasValues(action.params, params),
      ),
    ),
  )

const hasValues = (params: Readonly<Record<string, unknown>>, values: object): boolean =>
  Object.entries(values).every(([name, value]) => params[name] === value)

/**
 * True if the approved plan allows this unplanned etcd member removal. It allows only removing a learner,
 * never a voter.
 */
const mayCompensate = ({ ifItFails }: Plan, { kind, params }: Action): boolean =>
  ifItFails.removesLearner === true && kind === 'etcd.remove' && params.only === 'learner'

const verdictForUnplanned = (plan: Plan, action: Action, sent: number): ApprovalVerdict => {
  if (action.authority?.kind === 'spec') return verdictByAttempts(sent, 1, MAX_STEP_RETRIES)
  const isCompensation = action.authority?.kind === 'compensation' && mayCompensate(plan, action)
  return isCompensation && sent < MAX_STEP_RETRIES ? 'compensation' : 'ask'
}

const verdictForRun = (context: RunContext, approved: ApprovedActions, action: Action): ApprovalVerdict => {
  const { run, plan } = context
  if (run.attempts[action.key]?.error !== undefined) return 'ask'
  if (action.authority?.kind === 'recovery' || followsApprovedStep(plan, action))
    return verdictByOwnAttempts(context, action)
  const sent = run.attempts[action.key]?.sent ?? 0
  const found = approved.get(approvalKeyOf(action))
  if (found === undefined) return verdictForUnplanned(plan, action, sent)
  if (isBelowPlannedTolerance(context, action, afterRemovals(context, action, found.before))) return 'ask'
  return verdictByAttempts(sent, found.lines, plan.ifItFails.retries)
}

const needsNoRun = ({ authority, class: stepClass }: Action): boolean =>
  authority?.kind === 'cleanup' || (authority?.kind === 'request' && !isDisruptive(stepClass))

const checkApproval = (
  action: Action,
  context: ApprovalContext,
  approved: ApprovedActions,
): ApprovalVerdict => {
  const { run, plan } = context
  if (action.authority?.kind === 'undo') return 'yes'
  if (needsNoRun(action)) return verdictByOwnAttempts(context, action)
  if (run === null || plan === null || !isRunActive(run)) return 'ask'
  return verdictForRun({ ...context, run, plan }, approved, action)
}

/**
 * Decides for each action whether the approved plan allows sending it; no other code does this. The operator
 * is asked about an action that is neither planned nor pre-authorized, has used up its retries, or changes a
 * host while fault tolerance is lower than planned.
 */
export const checkApprovals = (
  actions: readonly Action[],
  context: ApprovalContext,
): readonly { readonly action: Action; readonly verdict: ApprovalVerdict }[] => {
  const approved = readApproved(context.plan)
  return actions.map((action) => ({ action, verdict: checkApproval(action, context, approved) }))
}

/**
 * Returns how many server failures the plan expected to tolerate before an action, or null if the action
 * isn't in the plan.
 */
export const plannedToleranceBefore = (action: Action, approved: ApprovedRun): number | null => {
  const found = readApproved(approved.plan).get(approvalKeyOf(action))
  return found === undefined ? null : afterRemovals(approved, action, found.before)
}
