import {
  type Action,
  type Forecast,
  type HostId,
  type Plan,
  type PlanInput,
  render,
  type Run,
  type Said,
  say,
  type Wait,
} from '@drover/protocol'
import { isTooFrail, toleratedBefore } from './allowed.ts'
import { isFinding } from '../planner/waits/wait-findings.ts'
import { isForAway, leftForLater } from '../planner/waits/wait-away.ts'
import { expiredWaits } from '../planner/waits/wait.ts'
import { type RunEvent, whyAsk } from '../run/run.ts'
import { isGivenUp } from '../planner/servers/membership.ts'
import { nameOf } from '../planner/servers/name-of.ts'

/**
 * A round's outcome for its run: the current fault tolerance, how many actions were sent, and which ones need
 * the operator.
 */
export type Outcome = {
  readonly run: Run
  readonly forecast: Forecast
  readonly plan: Plan
  readonly tolerates: number
  readonly voteless: ReadonlySet<HostId>
  readonly sent: number
  readonly asks: readonly Action[]
}

/** A wait on a finding already states the problem. Any other wait is reported as having timed out. */
const gaveUp = (input: PlanInput, wait: Wait): Said => {
  if (isFinding(wait)) return wait.reason
  const hosts = wait.on.map((id) => nameOf(input, id)).join(', ')
  return say('run.asks.wait', {
    reason: `${hosts}: ${render(wait.reason)}`,
    seconds: Math.round(wait.limit / 1000),
  })
}

/** Reports that fault tolerance is lower than approved, and names the unreachable servers that cause it. */
const lessTolerated = (
  input: PlanInput,
  counts: { readonly now: number; readonly forecast: number },
): Said => {
  const silent = (Object.keys(input.settled.roles) as HostId[]).filter((id) => {
    const host = input.view.hosts[id]
    return input.settled.roles[id] === 'server' && host !== undefined && isGivenUp(input, host)
  })
  return silent.length === 0
    ? say('run.asks.tolerance', counts)
    : say('run.asks.tolerance.silent', {
        ...counts,
        hosts: silent.map((id) => nameOf(input, id)).join(', '),
      })
}

/** Explains why an action needs the operator, including the host's last error if there is one. */
const whyAction = (input: PlanInput, outcome: Outcome, action: Action): Said => {
  const { run, forecast, tolerates } = outcome
  const before = toleratedBefore(action, forecast)
  if (before !== null && isTooFrail(outcome, action, before))
    return lessTolerated(input, { now: tolerates, forecast: before })
  const said = whyAsk(run, action, nameOf(input, action.host))
  const message = input.tried?.[action.key]?.said ?? null
  return message === null ? said : { ...said, args: { ...said.args, message } }
}

/**
 * Open orders may finish before the operator is asked, unless their host has been unreachable for a while.
 */
const isAtWork = (input: PlanInput): boolean =>
  input.open.some(({ host: id }) => {
    const host = input.view.hosts[id]
    return host === undefined || !isGivenUp(input, host)
  })

/** Returns the event that a planning round causes in the run's state machine. */
export const nextEvent = (input: PlanInput, outcome: Outcome): RunEvent => {
  const { plan, sent, asks } = outcome
  const left = leftForLater(plan.waits)
  const waits = plan.waits.filter((wait) => !isForAway(wait))
  const [expired] = expiredWaits(waits, input.waiting, input.now)
  if (expired !== undefined) return { kind: 'asks', said: gaveUp(input, expired) }
  const [first] = asks
  if (first !== undefined && sent === 0 && !isAtWork(input))
    return { kind: 'asks', said: whyAction(input, outcome, first) }
  const open = input.open.filter(({ host }) => !left.includes(host))
  return { kind: 'planned', actions: sent, waits: waits.length, open: open.length, left }
}
