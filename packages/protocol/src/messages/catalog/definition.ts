import type { Condition } from '../../resources/condition.ts'

/** The health condition that a finding belongs to. */
export type FindingCondition = {
  readonly type: Condition['type']
  /**
   * With a reason, a warning or error makes the condition False. One without a reason only isn't reported a
   * second time while its condition isn't True.
   */
  readonly reason?: string
  /** The complete command that fixes it. */
  readonly command?: string
}

/** An error, warning or info about a spec, host or cluster. Both templates get the finding's arguments. */
export type FindingDefinition = {
  readonly text: string
  /** The suggested fix, which is shown after "next:". */
  readonly fix: string
  readonly condition?: FindingCondition
  /**
   * Standing advice for a healthy cluster. It is no event, and is hidden from clients that are too old to
   * know it, because they expect a healthy cluster to have no findings.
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
