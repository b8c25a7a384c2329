import {
  type Action,
  canonicalJson,
  type Forecast,
  type HostId,
  type Json,
  type PlanInput,
  type Run,
} from '@drover/protocol'
import { actionKey, isDisruptive } from '../planner/actions/action.ts'
import { isActive } from '../run/run.ts'

/** How many times a failed step may be resent under one approval. */
export const RETRIES = 3

/**
 * The state that an action is checked against. Without a run, only non-disruptive actions for an open
 * request, uncordoning and cleanup of lost hosts are allowed.
 */
export type ApprovalContext = {
  readonly run: Run | null
  readonly forecast: Forecast | null
  /** How many server failures the cluster tolerates now. */
  readonly tolerates: number
  /** Servers that hold cluster data but don't vote, while the others have quorum. Omitted when empty. */
  readonly voteless?: ReadonlySet<HostId>
  /** How many times each action was sent for a request. */
  readonly tried: NonNullable<PlanInput['tried']>
  /** Hosts that the operator declared permanently lost. Omitted when empty. */
  readonly lost?: NonNullable<PlanInput['settled']['lost']>
}

/**
 * Whether an action may be sent. `yes`: it was approved. `retry`: it is within the approved retries.
 * `compensation`: it removes a stuck etcd learner that this run added. `ask`: the operator must decide.
 */
export type Allowance = 'yes' | 'retry' | 'compensation' | 'ask'

/**
 * The key that matches an action to the approved plan. It ignores the join URL and which server takes a
 * snapshot, drains a host for an upgrade or labels a Node, because those depend on who votes at the time. It
 * also ignores a drain's `force`, which the operator sets later.
 */
export const approvedKey = ({ key, kind, host, params }: Action): string => {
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
type Approved = ReadonlyMap<string, { readonly lines: number; readonly before: number }>

/** A cluster that is being deleted doesn't need to stay available. */
const deletesCluster = (forecast: Forecast | null): boolean =>
  forecast?.phases.some(({ lines }) =>
    lines.some(({ action }) => action.kind === 'k3s.uninstall' && action.params.request !== undefined),
  ) === true

const readApproved = (forecast: Forecast | null): Approved => {
  const approved = new Map<string, { readonly lines: number; readonly before: number }>()
  const isDeletion = deletesCluster(forecast)
  let tolerated = 0
  for (const phase of forecast?.phases ?? []) {
    for (const { action } of phase.lines) {
      const { lines, before } = approved.get(approvedKey(action)) ?? { lines: 0, before: Infinity }
      approved.set(approvedKey(action), { lines: lines + 1, before: Math.min(before, tolerated) })
    }
    if (!isDeletion) tolerated = phase.lines.at(-1)?.tolerates ?? tolerated
  }
  return approved
}

/**
 * Reading data or taking a snapshot for a user's request disrupts nothing, so it needs no further approval.
 */
const servesRequest = (action: Action): boolean => !isDisruptive(action.class) && 'request' in action.params

const CLEANS: readonly Action['kind'][] = [
  'node.drain',
  'k3s.uninstall',
  'node.delete',
  'etcd.remove',
  'firewall.remove',
]

/** Declaring a host permanently lost also approves removing the cluster from it. */
const cleansLost = ({ lost = {} }: ApprovalContext, { kind, host, change }: Action): boolean =>
  CLEANS.includes(kind) && Object.hasOwn(lost, change ?? host)

/** Undoing a run's temporary change to a host needs no approval, even long after the run. */
const takesBack = ({ kind }: Action): boolean => kind === 'node.uncordon'

/**
 * Approving a spec also approves its Node labels and taints, even if a restore or a user has changed them
 * since.
 */
const followsSpec = ({ kind }: Action): boolean => kind === 'node.label'

const byCount = (sent: number, lines: number, retries: number): Allowance => {
  if (sent < lines) return 'yes'
  return sent < lines + retries ? 'retry' : 'ask'
}

/** A stuck etcd learner that this run added may be removed again. */
const isCompensation = ({ kind, params }: Action, forecast: Forecast): boolean =>
  kind === 'etcd.remove' && params.only === 'learner' && forecast.ifItFails.removesLearner === true

/**
 * Approving a CA rotation, or a restore that may bring back an older CA, also approves updating the CA hash
 * in the tokens. The hash isn't known in advance, and the update restarts nothing.
 */
const namesNewCa = ({ phases }: Forecast, { kind, why }: Action): boolean =>
  kind === 'k3s.config' &&
  why.code === 'why.config.ca' &&
  phases.some(({ lines }) =>
    lines.some(
      ({ action }) =>
        action.kind === 'k3s.restore' || (action.kind === 'k3s.rotate' && action.params.what === 'ca'),
    ),
  )

/** Approving a restore also approves deleting the Nodes of former members. */
const deletesStaleNode = ({ phases, settled }: Forecast, { kind, params }: Action): boolean =>
  kind === 'node.delete' &&
  !Object.hasOwn(settled.roles, params.member) &&
  phases.some(({ lines }) =>
    lines.some(
      ({ action }) => action.kind === 'k3s.restore' && action.params.incarnation === params.incarnation,
    ),
  )

/**
 * An active run keeps its own attempt count, so resuming the run allows the full number of attempts again.
 */
const ofRequest = ({ run, tried }: ApprovalContext, { key }: Action): Allowance =>
  byCount((run !== null && isActive(run) ? run.attempts : tried)[key]?.sent ?? 0, 1, RETRIES)

/**
 * True if the action changes a host while the cluster tolerates fewer failures than the plan predicted at
 * that point. A changed server that already doesn't vote isn't counted, because it has no vote to lose.
 */
export const isTooFrail = (
  { tolerates, voteless }: Pick<ApprovalContext, 'tolerates' | 'voteless'>,
  { change }: Pick<Action, 'change'>,
  before: number,
): boolean => change !== null && tolerates + (voteless?.has(change) === true ? 1 : 0) < before

type UnderRun = Pick<ApprovalContext, 'tolerates' | 'voteless'> & {
  readonly run: Run
  readonly forecast: Forecast
}

const ofRun = (under: UnderRun, approved: Approved, action: Action): Allowance => {
  const { run, forecast } = under
  const sent = run.attempts[action.key]?.sent ?? 0
  const found = approved.get(approvedKey(action))
  if (found === undefined && followsSpec(action)) return byCount(sent, 1, RETRIES)
  if (found === undefined) return isCompensation(action, forecast) && sent < RETRIES ? 'compensation' : 'ask'
  if (isTooFrail(under, action, found.before)) return 'ask'
  return byCount(sent, found.lines, forecast.ifItFails.retries)
}

const judge = (action: Action, context: ApprovalContext, approved: Approved): Allowance => {
  const { run, forecast } = context
  if (takesBack(action)) return 'yes'
  if (servesRequest(action) || cleansLost(context, action)) return ofRequest(context, action)
  if (run === null || forecast === null || !isActive(run)) return 'ask'
  return namesNewCa(forecast, action) || deletesStaleNode(forecast, action)
    ? ofRequest(context, action)
    : ofRun({ ...context, run, forecast }, approved, action)
}

/**
 * The only place that compares actions with the approved plan. The verdict is `ask` for an action that isn't
 * in the plan, has used up its retries, or changes a host while fault tolerance is lower than planned.
 */
export const judgeAll = (
  actions: readonly Action[],
  context: ApprovalContext,
): readonly { readonly action: Action; readonly verdict: Allowance }[] => {
  const approved = readApproved(context.forecast)
  return actions.map((action) => ({ action, verdict: judge(action, context, approved) }))
}

/**
 * Returns how many server failures the plan expected to tolerate before an action, or null if the action
 * isn't in the plan.
 */
export const toleratedBefore = (action: Action, forecast: Forecast): number | null =>
  readApproved(forecast).get(approvedKey(action))?.before ?? null
