import type { Action, RuleResult, Wait } from '@drover/protocol'

/** Builds a rule's result: `act` if there are actions, otherwise `wait` if there are waits, otherwise `done`. */
export const ruleResult = (actions: readonly Action[], waits: readonly Wait[]): RuleResult => {
  if (actions.length > 0) return { kind: 'act', actions, waits }
  return waits.length > 0 ? { kind: 'wait', waits } : { kind: 'done' }
}

export const actionsIn = (result: RuleResult): readonly Action[] =>
  result.kind === 'act' ? result.actions : []

export const waitsIn = (result: RuleResult): readonly Wait[] => (result.kind === 'done' ? [] : result.waits)

export const mergeResults = (results: readonly RuleResult[]): RuleResult =>
  ruleResult(results.flatMap(actionsIn), results.flatMap(waitsIn))

/** Adds waits after those that a result has. */
export const withWaits = (result: RuleResult, waits: readonly Wait[]): RuleResult =>
  ruleResult(actionsIn(result), [...waitsIn(result), ...waits])
