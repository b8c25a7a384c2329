import type { Action, HostId, PlannerInput, Round, Rule, Wait } from '@drover/protocol'
import { isDisruptive } from './actions/action.ts'
import {
  hasStartOrder,
  serverBeingChanged,
  serverChangedBy,
  type ServerChangeInFlight,
} from './cluster-state/orders-in-flight.ts'
import { deletionRequestOf } from './requests.ts'
import { isSkippedAgentWait, withSkippedAgentWaits } from './waits/wait-skipped-agent.ts'
import { waitForStepInFlight } from './waits/wait.ts'
import { actionsIn } from './actions/rule-results.ts'

/**
 * The result of a planning round so far. `isBlocked`: an earlier blocking rule has unfinished work. `now`:
 * the server that a step in flight is changing. `next`: the server that this round will change.
 */
type DraftRound = {
  readonly actions: Map<string, Action>
  readonly waits: Map<string, Wait>
  readonly now: ServerChangeInFlight | null
  next: HostId | null
  isBlocked: boolean
}

/**
 * Allows changes to only one server at a time. A step already sent to a host has priority, then the first
 * planner rule that changes a server. Deleting a cluster may change all servers at once.
 */
const mayChange = (input: PlannerInput, draft: DraftRound, action: Action): boolean => {
  const server = serverChangedBy(input, action)
  if (server === null) return true
  const { now, next } = draft
  const isItsTurn = now === null || (now.server === server && now.isJoining && action.class === 'membership')
  const isFirst = next === null || next === server || deletionRequestOf(input) !== undefined
  return isItsTurn && isFirst
}

/**
 * True if the action would replace k3s's files on a host where k3s is restarting. The host may be rolling
 * those files back, and would run the action right after that.
 */
const wouldUndoRollback = (input: PlannerInput, { kind, host }: Action): boolean =>
  (kind === 'k3s.config' || kind === 'binary.install') &&
  input.view.hosts[host]?.own.k3s?.wasActive === true &&
  hasStartOrder(input, host)

/** Holds back a disruptive action while an earlier blocking planner rule has unfinished work. */
const isAllowed = (
  input: PlannerInput,
  draft: DraftRound,
  of: { readonly rule: Rule; readonly action: Action },
): boolean =>
  (of.rule.independent || !draft.isBlocked || !isDisruptive(of.action.class)) &&
  !wouldUndoRollback(input, of.action) &&
  mayChange(input, draft, of.action)

const addRule = (input: PlannerInput, draft: DraftRound, rule: Rule): void => {
  const result = rule.decide(input)
  if (result.kind === 'done') return
  const waits = withSkippedAgentWaits(input, result.waits)
  for (const wait of waits) draft.waits.set(wait.key, wait)
  for (const action of actionsIn(result)) {
    if (!isAllowed(input, draft, { rule, action })) continue
    draft.actions.set(action.key, action)
    draft.next ??= serverChangedBy(input, action)
  }
  draft.isBlocked ||= !rule.independent && (result.kind === 'act' || !waits.every(isSkippedAgentWait))
}

/**
 * Runs the planner rules in order and collects their actions and waits. Drops actions already sent to a host,
 * and drops disruptive actions while an earlier blocking rule has unfinished work.
 */
export const applyPlannerRules = (input: PlannerInput, rules: readonly Rule[]): Omit<Round, 'findings'> => {
  const now = serverBeingChanged(input)
  const draft: DraftRound = { actions: new Map(), waits: new Map(), now, next: null, isBlocked: false }
  for (const rule of rules) addRule(input, draft, rule)
  const orders = input.open.map((order) => waitForStepInFlight(order, input.view.hosts[order.host]))
  for (const wait of withSkippedAgentWaits(input, orders)) draft.waits.set(wait.key, wait)
  const inFlight = new Set(input.open.map(({ key }) => key))
  return {
    actions: [...draft.actions.values()].filter(({ key }) => !inFlight.has(key)),
    waits: [...draft.waits.values()],
  }
}
