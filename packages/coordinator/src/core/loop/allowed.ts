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

/** How often a step that failed may be sent again under one approval. */
export const RETRIES = 3

/** What an action is judged by; without a run only reading for an open request is allowed. */
export type ApprovalContext = {
  readonly run: Run | null
  readonly forecast: Forecast | null
  /** How many failures the cluster tolerates now. */
  readonly tolerates: number
  /** Servers that hold its data and don't vote, while the others have the quorum; absent: none. */
  readonly voteless?: ReadonlySet<HostId>
  /** How often each action was sent for a request. */
  readonly tried: NonNullable<PlanInput['tried']>
  /** Hosts that a person has said to be gone for good; absent: none. */
  readonly lost?: NonNullable<PlanInput['settled']['lost']>
}

/**
 * `yes`: as approved; `retry`: again, within what was approved along; `compensation`: takes our own stuck
 * learner out; `ask`: a person decides.
 */
export type Allowance = 'yes' | 'retry' | 'compensation' | 'ask'

/**
 * What is approved of an action: all of it, but for the server by which a host finds its cluster, and those
 * that take a snapshot of it, drain a host for its upgrade or label its Node, which are ones that vote at
 * that time; and that a drain is forced, which a person says later.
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

/** Of each action: how often the forecast holds it, and how many failures were tolerated before it. */
type Approved = ReadonlyMap<string, { readonly lines: number; readonly before: number }>

/** A cluster that is being deleted need not stay up. */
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
 * What reads for a request that a person has just made, or takes a snapshot for it, changes nothing that runs
 * and needs no other approval.
 */
const servesRequest = (action: Action): boolean => !isDisruptive(action.class) && 'request' in action.params

const CLEANS: readonly Action['kind'][] = [
  'node.drain',
  'k3s.uninstall',
  'node.delete',
  'etcd.remove',
  'firewall.remove',
]

/** Who approved that a host is gone for good has approved that nothing of the cluster stays on it. */
const cleansLost = ({ lost = {} }: ApprovalContext, { kind, host, change }: Action): boolean =>
  CLEANS.includes(kind) && Object.hasOwn(lost, change ?? host)

/** What a run did to a host for a while is taken back without being asked for, also long after the run. */
const takesBack = ({ kind }: Action): boolean => kind === 'node.uncordon'

/**
 * Who approved a spec has approved that its Nodes have its labels and taints, also where a restored snapshot
 * or somebody in the meantime has given them others.
 */
const followsSpec = ({ kind }: Action): boolean => kind === 'node.label'

const byCount = (sent: number, lines: number, retries: number): Allowance => {
  if (sent < lines) return 'yes'
  return sent < lines + retries ? 'retry' : 'ask'
}

/** A learner that our own run has brought in, and that is lost, may be taken out again. */
const isCompensation = ({ kind, params }: Action, forecast: Forecast): boolean =>
  kind === 'etcd.remove' && params.only === 'learner' && forecast.ifItFails.removesLearner === true

/**
 * Who approved a new CA, or a snapshot that may bring an older one back, has approved that tokens name it,
 * which nobody knows before it is there; nothing restarts.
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

/** Who approved a restore has approved that the Nodes of former members are deleted. */
const deletesStaleNode = ({ phases, settled }: Forecast, { kind, params }: Action): boolean =>
  kind === 'node.delete' &&
  !Object.hasOwn(settled.roles, params.member) &&
  phases.some(({ lines }) =>
    lines.some(
      ({ action }) => action.kind === 'k3s.restore' && action.params.incarnation === params.incarnation,
    ),
  )

/** A run counts by itself: whoever has it go on allows as many attempts again. */
const ofRequest = ({ run, tried }: ApprovalContext, { key }: Action): Allowance =>
  byCount((run !== null && isActive(run) ? run.attempts : tried)[key]?.sent ?? 0, 1, RETRIES)

/**
 * True for a change while the cluster tolerates less than was forecast before it; what the changed server
 * lacks itself is none of that: a server that doesn't vote has no vote to lose.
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
 * The one place that compares reality with the approval: asks for what the forecast does not hold, for what
 * was sent more often than forecast and retries allow, and for a change while the cluster tolerates less than
 * was forecast.
 */
export const judgeAll = (
  actions: readonly Action[],
  context: ApprovalContext,
): readonly { readonly action: Action; readonly verdict: Allowance }[] => {
  const approved = readApproved(context.forecast)
  return actions.map((action) => ({ action, verdict: judge(action, context, approved) }))
}

/**
 * How many failures were tolerated, by the forecast, before an action; null where the forecast does not hold
 * it.
 */
export const toleratedBefore = (action: Action, forecast: Forecast): number | null =>
  readApproved(forecast).get(approvedKey(action))?.before ?? null
