import type { Condition } from '../../resources/condition.ts'

/** The health condition that a finding belongs to. */
export type FindingCondition = {
  readonly type: Condition['type']
  /**
   * If set, a warning or error makes the condition False with this reason. A finding without a reason doesn't
   * change the condition. It is only linked to the condition while that isn't True, so that the problem isn't
   * reported twice.
   */
  readonly reason?: string
  /** The complete command that fixes the problem. */
  readonly command?: string
}

/** An error, warning or info about a spec, host or cluster. Both templates get the finding's arguments. */
export type FindingDefinition = {
  readonly text: string
  /** The suggested fix, which is shown after "next:". */
  readonly fix: string
  readonly condition?: FindingCondition
  /**
   * Marks standing advice for a healthy cluster, which emits no event. Advice is hidden from older clients,
   * because they expect a healthy cluster to have no findings.
   */
  readonly isAdvice?: true
}

/** Message templates by code. Each `{name}` is replaced with the argument of that name. */
export type Catalog = {
  readonly [code: `finding.${string}`]: FindingDefinition
  readonly [code: string]: string | FindingDefinition
}

/** The fix of a finding that is purely informational. */
export const NO_ACTION = 'nothing to do'
