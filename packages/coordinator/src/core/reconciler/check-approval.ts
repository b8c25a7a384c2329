import {
  type Action,
  canonicalJson,
  type Plan,
  type HostId,
  type Json,
  type PlannerInput,
  type Run,
} from '@drover/protocol'
import { actionKey, isDisruptive } from '../planner/actions/action.ts'
import { isRunActive } from '../run/run.ts'

/** How many times a failed step may be resent under one approval. */
export const MAX_STEP_RETRIES = 3

/**
 * The state that an action is checked against. Without a run, only non-disruptive actions for an open
 * request, uncordoning and cleanup of lost hosts are allowed.
 */
export type ApprovalContext = {
  readonly run: Run | null
  readonly forecast: Plan | null
  /** How many server failures the cluster tolerates now. */
  readonly tolerates: number
  /** Servers that hold cluster data but don't vote, while the others have quorum. Omitted when empty. */
  readonly voteless?: ReadonlySet<HostId>
  /** How many times each action was sent for a request. */
  readonly tried: NonNullable<PlannerInput['tried']>
  /** Hosts that the operator declared permanently lost. Omitted when empty. */
  readonly lost?: NonNullable<PlannerInput['settled']['lost']>
}

/**
 * Whether an action may be sent. `yes`: it was approved. `retry`: it is within the approved retries.
 * `compensation`: it removes a stuck etcd learner that this run added. `ask`: the operator must decide.
 */
export type ApprovalVerdict = 'yes' | 'retry' | 'compensation' | 'ask'

/**
 * The key that matches an action to the approved plan. It ignores the join URL and which server takes a
 * snapshot, drains a host for an upgrade or labels a Node, because those depend on who votes at the time. It
 * also ignores a drain's `force`, which the operator sets later.
 */
export const approvalKeyOf = ({ key, kind, host, params }: Action): string => {
  if (kind === 'snapshot.take') return `${kind}#${canonicalJson(params as Json)}`
  if (kind === 'node.drain') {
    const { force: _force, ...rest } = params
    return actionKey(kind, params.returns === true ? params.member : host, rest as Json)
  }
  if (kind === 'node.label') return actionKey(kind, params.member, params as Json)
  if (kind !== 'k3s.config' && kind !== 'k3s.adopt') return key
  const { config, ...rest } = params
  return actionKey(kind, host, {
    ...rest,
    config: Object.fromEntries(Object.entries(config).filter(([name]) => name !== 'server')),
  } as Json)
}

/**
 * For each action: how many times the plan contains it, and how many server failures were tolerated before
 * it.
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

/** Reading data or taking a snapshot for a user's request disrupts nothing, so it needs no further approval. */
const servesRequest = (action: Action): boolean => !isDisruptive(action.class) && 'request' in action.params

const CLEANUP_KINDS: readonly Action['kind'][] = [
  'node.drain',
  'k3s.uninstall',
  'node.delete',
  'etcd.remove',
  'firewall.remove',
]

/** Declaring a host permanently lost also approves removing the cluster from it. */
const cleansUpLostHost = ({ lost = {} }: ApprovalContext, { kind, host, change }: Action): boolean =>
  CLEANUP_KINDS.includes(kind) && Object.hasOwn(lost, change ?? host)

/** Undoing a run's temporary change to a host needs no approval, even long after the run. */
const undoesTemporaryChange = ({ kind }: Action): boolean => kind === 'node.uncordon'

/**
 * Approving a spec also approves its Node labels and taints, even if a restore or a user has changed them
 * since.
 */
const appliesSpecLabels = ({ kind }: Action): boolean => kind === 'node.label'

const verdictByAttempts = (sent: number, lines: number, retries: number): ApprovalVerdict => {
  if (sent < lines) return 'yes'
  return sent < lines + retries ? 'retry' : 'ask'
}

/** A stuck etcd learner that this run added may be removed again. */
const isCompensation = ({ kind, params }: Action, plan: Plan): boolean =>
  kind === 'etcd.remove' && params.only === 'learner' && plan.ifItFails.removesLearner === true

/**
 * Approving a CA rotation, or a restore that may bring back an older CA, also approves updating the CA hash
 * in the tokens. The hash isn't known in advance, and the update restarts nothing.
 */
const pinsTokensToNewCa = ({ phases }: Plan, { kind, why }: Action): boolean =>
  kind === 'k3s.config' &&
  why.code === 'why.config.ca' &&
  phases.some(({ lines }) =>
    lines.some(
      ({ action }) =>
        action.kind === 'k3s.restore' || (action.kind === 'k3s.rotate' && action.params.what === 'ca'),
    ),
  )

/** Approving a restore also approves deleting the Nodes of former members. */
const deletesStaleNode = ({ phases, settled: resolved }: Plan, { kind, params }: Action): boolean =>
  kind === 'node.delete' &&
  !Object.hasOwn(resolved.roles, params.member) &&
  phases.some(({ lines }) =>
    lines.some(
      ({ action }) => action.kind === 'k3s.restore' && action.params.incarnation === params.incarnation,
    ),
  )

/** An active run keeps its own attempt count, so resuming the run allows the full number of attempts again. */
const verdictForRequest = ({ run, tried }: ApprovalContext, { key }: Action): ApprovalVerdict =>
  verdictByAttempts(
    (run !== null && isRunActive(run) ? run.attempts : tried)[key]?.sent ?? 0,
    1,
    MAX_STEP_RETRIES,
  )

/**
 * True if the action changes a host while the cluster tolerates fewer failures than the plan predicted at
 * that point. A changed server that already doesn't vote isn't counted, because it has no vote to lose.
 */
export const isBelowPlannedTolerance = (
  { tolerates, voteless }: Pick<ApprovalContext, 'tolerates' | 'voteless'>,
  { change }: Pick<Action, 'change'>,
  before: number,
): boolean => change !== null && tolerates + (voteless?.has(change) === true ? 1 : 0) < before

type RunContext = Pick<ApprovalContext, 'tolerates' | 'voteless'> & {
  readonly run: Run
  readonly forecast: Plan
}

const verdictForRun = (context: RunContext, approved: ApprovedActions, action: Action): ApprovalVerdict => {
  const { run, forecast: plan } = context
  const sent = run.attempts[action.key]?.sent ?? 0
  const found = approved.get(approvalKeyOf(action))
  if (found === undefined && appliesSpecLabels(action)) return verdictByAttempts(sent, 1, MAX_STEP_RETRIES)
  if (found === undefined)
    return isCompensation(action, plan) && sent < MAX_STEP_RETRIES ? 'compensation' : 'ask'
  if (isBelowPlannedTolerance(context, action, found.before)) return 'ask'
  return verdictByAttempts(sent, found.lines, plan.ifItFails.retries)
}

const checkApproval = (
  action: Action,
  context: ApprovalContext,
  approved: ApprovedActions,
): ApprovalVerdict => {
  const { run, forecast: plan } = context
  if (undoesTemporaryChange(action)) return 'yes'
  if (servesRequest(action) || cleansUpLostHost(context, action)) return verdictForRequest(context, action)
  if (run === null || plan === null || !isRunActive(run)) return 'ask'
  return pinsTokensToNewCa(plan, action) || deletesStaleNode(plan, action)
    ? verdictForRequest(context, action)
    : verdictForRun({ ...context, run, forecast: plan }, approved, action)
}

/**
 * The only place that compares actions with the approved plan. The verdict is `ask` for an action that isn't
 * in the plan, has used up its retries, or changes a host while fault tolerance is lower than planned.
 */
export const checkApprovals = (
  actions: readonly Action[],
  context: ApprovalContext,
): readonly { readonly action: Action; readonly verdict: ApprovalVerdict }[] => {
  const approved = readApproved(context.forecast)
  return actions.map((action) => ({ action, verdict: checkApproval(action, context, approved) }))
}

/**
 * Returns how many server failures the plan expected to tolerate before an action, or null if the action
 * isn't in the plan.
 */
export const plannedToleranceBefore = (action: Action, plan: Plan): number | null =>
  readApproved(plan).get(approvalKeyOf(action))?.before ?? null
