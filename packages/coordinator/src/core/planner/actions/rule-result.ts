import type { Action, RuleResult, Wait } from '@drover/protocol'

/** Builds a rule's result: `act` if there are actions, otherwise `wait` if there are waits, otherwise `done`. */
export const ruleResult = (actions: readonly Action[], waits: readonly Wait[]): RuleResult => {
  if (actions.length > 0) return { kind: 'act', actions, waits }
  return waits.length > 0 ? { kind: 'wait', waits } : { kind: 'done' }
}
