import type { Action, HostId, Round, PlannerInput, Rule, Wait } from '@drover/protocol'
import { isDisruptive } from './actions/action.ts'
import { deletionRequestOf } from './requests.ts'
import {
  type ServerChangeInFlight,
  changedServer,
  serverBeingChanged,
} from './cluster-state/server-being-changed.ts'
import { isSkippedAgentWait, withSkippedAgents } from './waits/wait-skipped-agent.ts'
import { waitOrder } from './waits/wait.ts'

/**
 * `isBlocked`: a rule that others depend on isn't done. `now`: the server that an order in flight changes.
 * `next`: the server that this round changes.
 */
type DraftRound = {
  readonly actions: Map<string, Action>
  readonly waits: Map<string, Wait>
  readonly now: ServerChangeInFlight | null
  next: HostId | null
  isBlocked: boolean
}

/**
 * Servers change one at a time. An order in flight has priority, then the first rule that changes a server. A
 * cluster deletion may change them all.
 */
const mayChange = (input: PlannerInput, draft: DraftRound, action: Action): boolean => {
  const server = changedServer(input, action)
  if (server === null) return true
  const { now, next } = draft
  const isItsTurn = now === null || (now.server === server && now.isJoining && action.class === 'membership')
  const isFirst = next === null || next === server || deletionRequestOf(input) !== undefined
  return isItsTurn && isFirst
}

/** Disruptive actions wait while an earlier rule that others depend on is not done. */
const isAllowed = (
  input: PlannerInput,
  draft: DraftRound,
  of: { readonly rule: Rule; readonly action: Action },
): boolean =>
  (of.rule.independent || !draft.isBlocked || !isDisruptive(of.action.class)) &&
  mayChange(input, draft, of.action)

const addRule = (input: PlannerInput, draft: DraftRound, rule: Rule): void => {
  const result = rule.decide(input)
  if (result.kind === 'done') return
  const waits = withSkippedAgents(input, result.waits)
  for (const wait of waits) draft.waits.set(wait.key, wait)
  for (const action of result.kind === 'act' ? result.actions : []) {
    if (!isAllowed(input, draft, { rule, action })) continue
    draft.actions.set(action.key, action)
    draft.next ??= changedServer(input, action)
  }
  draft.isBlocked ||= !rule.independent && (result.kind === 'act' || !waits.every(isSkippedAgentWait))
}

/**
 * Runs the rules in order and collects their actions and waits. Disruptive actions are dropped while an
 * earlier blocking rule isn't done, and so are actions already in flight.
 */
export const applyRules = (input: PlannerInput, rules: readonly Rule[]): Omit<Round, 'findings'> => {
  const now = serverBeingChanged(input)
  const draft: DraftRound = { actions: new Map(), waits: new Map(), now, next: null, isBlocked: false }
  for (const rule of rules) addRule(input, draft, rule)
  const orders = input.open.map((order) => waitOrder(order, input.view.hosts[order.host]))
  for (const wait of withSkippedAgents(input, orders)) draft.waits.set(wait.key, wait)
  const inFlight = new Set(input.open.map(({ key }) => key))
  return {
    actions: [...draft.actions.values()].filter(({ key }) => !inFlight.has(key)),
    waits: [...draft.waits.values()],
  }
}
