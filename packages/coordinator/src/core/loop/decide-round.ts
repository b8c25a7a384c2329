import {
  type Action,
  type Forecast,
  type Plan,
  type PlanInput,
  type Run,
  type Settled,
  type Wait,
} from '@drover/protocol'
import { type ApprovalContext, judgeAll } from './allowed.ts'
import { planCluster } from '../planner/plan-cluster.ts'
import { toleranceOf, votelessOf } from '../planner/servers/tolerance.ts'
import { withLostHosts } from '../planner/servers/lost-hosts.ts'
import { settledWithoutRemoved } from '../planner/servers/without-removed-hosts.ts'
import { isWindow, waitedForWindow } from '../planner/upgrade/window.ts'
import { withFindings } from '../planner/waits/wait-findings.ts'
import { isActive, transitionRun } from '../run/run.ts'
import { nextEvent } from './next-event.ts'

/**
 * The result of a finished run: the requests it served, and the resolved config without the hosts that left.
 */
export type RoundEnd = {
  /** The IDs of the served requests. */
  readonly served: readonly string[]
  /** The cluster's resolved config from now on, or null if the cluster was deleted. */
  readonly settled: Settled | null
}

/** The result of one reconciler round for one cluster. */
export type Round = {
  readonly plan: Plan
  /** When each wait started, by wait key. */
  readonly waiting: PlanInput['waiting']
  /** The actions to send to hosts now, as orders. */
  readonly send: readonly Action[]
  /** The run's state after those actions are sent. */
  readonly run: Run | null
  /** Set in the round that ends the run. */
  readonly end: RoundEnd | null
}

/**
 * While the run waits for a maintenance window, the timers of all other waits restart, so none times out
 * before the window opens.
 */
const sinceWhen = ({ waiting, now }: PlanInput, waits: readonly Wait[]): PlanInput['waiting'] =>
  Object.fromEntries(
    waits.map((wait) => {
      const since = waitedForWindow(waiting) && !isWindow(wait) ? now : waiting[wait.key]
      return [wait.key, since ?? now]
    }),
  )

/** Removes from the resolved config the permanently lost hosts that came back and have been cleaned up. */
const withoutCleaned = ({ settled }: PlanInput, input: PlanInput): RoundEnd | null => {
  const { lost } = settledWithoutRemoved(input)
  const count = (of: Settled['lost']): number => Object.keys(of ?? {}).length
  if (count(lost) === count(settled.lost)) return null
  const { lost: _before, ...rest } = settled
  return { served: [], settled: lost === undefined ? rest : { ...rest, lost } }
}

/**
 * Without a run, only reads and snapshots for a user's request, and cleanup of permanently lost hosts, are
 * sent.
 */
const withoutRun = (given: PlanInput, run: Run | null): Round => {
  const input = withLostHosts(given)
  const plan = planCluster(input)
  const lost = given.settled.lost ?? {}
  const nothing: ApprovalContext = { run: null, forecast: null, tolerates: 0, tried: input.tried ?? {}, lost }
  const judged = judgeAll(plan.actions, nothing)
  const send = judged.flatMap(({ action, verdict }) => (verdict === 'yes' ? [action] : []))
  return { plan, waiting: sinceWhen(input, plan.waits), send, run, end: withoutCleaned(given, input) }
}

/** A forced drain applies to one run only. */
const withoutForced = (settled: Settled): Settled => {
  const { forced, ...rest } = settled
  return forced === undefined ? settled : rest
}

const endOf = (input: PlanInput, forecast: Forecast): RoundEnd => {
  const served = input.requests.filter(({ id }) => forecast.requests.includes(id))
  const isDeleted = served.some(({ kind }) => kind === 'delete-cluster')
  return {
    served: served.map(({ id }) => id),
    settled: isDeleted ? null : withoutForced(settledWithoutRemoved(input)),
  }
}

/**
 * Decides one reconciler round: plans from the current state, picks the approved actions to send, and
 * advances the run. It is pure, so the product, plan prediction, scenarios and the simulated site all share
 * it.
 */
export const decideRound = (given: PlanInput, run: Run | null, forecast: Forecast | null): Round => {
  if (run === null || forecast === null || !isActive(run)) return withoutRun(given, run)
  const input = withLostHosts(given)
  const plan = withFindings(planCluster(input))
  const waiting = sinceWhen(input, plan.waits)
  const { tolerates } = toleranceOf(input)
  const voteless = votelessOf(input)
  const judged = judgeAll(plan.actions, {
    run,
    forecast,
    tolerates,
    voteless,
    tried: input.tried ?? {},
    lost: given.settled.lost ?? {},
  })
  const isForbidden = plan.findings.some(({ level }) => level === 'fatal')
  const send = isForbidden ? [] : judged.flatMap(({ action, verdict }) => (verdict === 'ask' ? [] : [action]))
  const asks = judged.flatMap(({ action, verdict }) => (verdict === 'ask' ? [action] : []))
  const sent = send.reduce((one, { key }) => transitionRun(one, { kind: 'sent', key }), run)
  const event = nextEvent(
    { ...input, waiting },
    { run: sent, forecast, plan, tolerates, voteless, sent: send.length, asks },
  )
  const next = transitionRun(sent, event)
  return { plan, waiting, send, run: next, end: next.state.kind === 'done' ? endOf(input, forecast) : null }
}
