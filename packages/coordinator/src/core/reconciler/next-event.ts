import {
  type Action,
  createMessage,
  type Effect,
  formatMessage,
  type HostId,
  type Message,
  type Plan,
  type PlannerInput,
  type Round,
  type Run,
  type Wait,
} from '@drover/protocol'
import { isBelowPlannedTolerance, plannedToleranceBefore } from './check-approval.ts'
import { isSkippedAgentWait, skippedAgentsOf } from '../planner/waits/wait-skipped-agent.ts'
import { expiredWaits } from '../planner/waits/timers.ts'
import { approvalNeededMessage, type RunEvent } from '../run/run.ts'
import { isOfflinePastGrace } from '../planner/cluster-state/membership.ts'
import { hostNameOf } from '../planner/cluster-state/names.ts'
import { rebootTimeoutMessage } from '../planner/maintenance/reboot-waits.ts'
import { workloadTimeoutMessage } from '../planner/maintenance/workload-waits.ts'
import { serverIdsOf } from '../planner/cluster-state/members.ts'
import { shutdownRequestOf } from '../planner/maintenance/shut-down.ts'
import { mayBeSwitchedOff } from '../run/absence.ts'
import { approvedEffectsOf } from '../effects/derive-effects.ts'
import { formatEffects } from '../effects/describe-effects.ts'
import { findUndeliveredEffects } from '../effects/observe-effects.ts'

/**
 * The result of one reconciler pass: the current fault tolerance, how many actions were sent, and which ones
 * need the operator.
 */
type RoundOutcome = {
  readonly run: Run
  readonly plan: Plan
  readonly round: Round
  readonly tolerates: number
  readonly voteless: ReadonlySet<HostId>
  readonly sent: number
  readonly asks: readonly Action[]
  /** The harm for which the round has sent nothing. */
  readonly unapproved: readonly Effect[]
}

/**
 * Returns the message for a wait that timed out. A wait for a fatal finding, or for a chart that has failed,
 * uses its reason, which already states the problem.
 */
const timeoutMessage = (input: PlannerInput, wait: Wait): Message => {
  if (wait.kind === 'finding' || (wait.kind === 'manifest' && wait.limit === 0)) return wait.reason
  const hosts = wait.on.map((id) => hostNameOf(input, id)).join(', ')
  // The run keeps this text, so an obstacle leaves out a remedy that may be refused by then.
  const reason = { ...wait.reason, args: { ...wait.reason.args, obstacle: '' } }
  return createMessage('run.asks.wait', {
    reason: `${hosts}: ${formatMessage(reason)}`,
    seconds: Math.round(wait.limit / 1000),
  })
}

/** Reports that fault tolerance is lower than approved, and names the unreachable servers that cause it. */
const reducedToleranceMessage = (
  input: PlannerInput,
  counts: { readonly now: number; readonly forecast: number },
): Message => {
  const unreachable = serverIdsOf(input.resolved.roles).filter((id) => {
    const host = input.view.hosts[id]
    return host !== undefined && isOfflinePastGrace(input, host)
  })
  return unreachable.length === 0
    ? createMessage('run.asks.tolerance', counts)
    : createMessage('run.asks.tolerance.silent', {
        ...counts,
        hosts: unreachable.map((id) => hostNameOf(input, id)).join(', '),
      })
}

const lacksVotes = (outcome: RoundOutcome, action: Action): boolean =>
  outcome.run.attempts[action.key]?.error === undefined &&
  isBelowPlannedTolerance(outcome, action, plannedToleranceBefore(action, outcome) ?? -Infinity)

/** Explains why an action needs the operator, including the host's last error if there is one. */
const attentionReason = (input: PlannerInput, outcome: RoundOutcome, action: Action): Message => {
  const { run, tolerates } = outcome
  const { error } = run.attempts[action.key] ?? {}
  if (error !== undefined) return error
  if (lacksVotes(outcome, action))
    return reducedToleranceMessage(input, {
      now: tolerates,
      forecast: plannedToleranceBefore(action, outcome) ?? 0,
    })
  const msg = approvalNeededMessage(run, action, hostNameOf(input, action.host))
  const message = input.tried?.[action.key]?.said ?? null
  return message === null ? msg : { ...msg, args: { ...msg.args, message } }
}

/**
 * True if a step is still in flight on a host that hasn't been unreachable for long. Such steps get to finish
 * before the operator is asked.
 */
const hasOrdersInProgress = (input: PlannerInput): boolean =>
  input.open.some(({ host: id }) => {
    const host = input.view.hosts[id]
    return host === undefined || !isOfflinePastGrace(input, host)
  })

/** A shutdown never waits for a person, and ends whichever steps are still open. */
const nextShutdownEvent = ({ round: { waits, findings }, sent }: RoundOutcome): RunEvent =>
  findings[0] === undefined
    ? { kind: 'planned', actions: sent, waits: waits.length, open: 0 }
    : { kind: 'fatal', said: findings[0].said }

const stopEvent = (input: PlannerInput, said: Message, isWait: boolean): RunEvent => {
  const isAway = serverIdsOf(input.resolved.roles).every((id) => input.view.hosts[id]?.online.value === false)
  if (isAway && mayBeSwitchedOff(input)) return { kind: 'asks', said, cause: 'offline' }
  return { kind: 'asks', said, ...(isWait && { cause: 'wait' }) }
}

/** Converts the result of a reconciler pass into the next event for the run's state machine. */
export const nextRunEvent = (input: PlannerInput, outcome: RoundOutcome): RunEvent => {
  if (shutdownRequestOf(input) !== undefined) return nextShutdownEvent(outcome)
  const { plan, round, sent, asks, unapproved } = outcome
  const describe = (effects: readonly Effect[]) => ({
    effects: formatEffects(effects, { cluster: plan.cluster, nameOf: (id) => hostNameOf(input, id) }),
  })
  if (unapproved.length > 0)
    return { kind: 'asks', said: createMessage('run.asks.effect', describe(unapproved)) }
  const left = skippedAgentsOf(round.waits)
  const waits = round.waits.filter((wait) => !isSkippedAgentWait(wait))
  const [expired] = expiredWaits(waits, input.waiting, input.now)
  if (expired !== undefined) {
    const of = { cluster: input.spec.cluster, run: outcome.run.id }
    const specific = rebootTimeoutMessage(expired, of) ?? workloadTimeoutMessage(expired, of.cluster)
    return stopEvent(input, specific ?? timeoutMessage(input, expired), true)
  }
  const [first] = asks
  if (first !== undefined && sent === 0 && !hasOrdersInProgress(input))
    return stopEvent(input, attentionReason(input, outcome, first), lacksVotes(outcome, first))
  const open = input.open.filter(({ host }) => !left.includes(host))
  const isOutOfWork = sent + waits.length + open.length === 0
  const undelivered = isOutOfWork ? findUndeliveredEffects(approvedEffectsOf(plan, input), input) : []
  if (undelivered.length > 0)
    return { kind: 'fatal', said: createMessage('run.undelivered', describe(undelivered)) }
  return { kind: 'planned', actions: sent, waits: waits.length, open: open.length, left }
}
