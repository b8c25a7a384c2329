import type { Condition } from '../../resources/condition.ts'
import { type Advice, type Remedy, REPLACE_HOST } from '../remedy.ts'

/** The health condition that a finding belongs to. */
export type FindingCondition = {
  readonly type: Condition['type']
  /**
   * If set, a warning or error makes the condition False with this reason. A finding without a reason doesn't
   * change the condition. It is only linked to the condition while that isn't True, so that the problem isn't
   * reported twice.
   */
  readonly reason?: string
  /** The finding's remedy fixes the problem by itself, so it is the condition's command. */
  readonly hasCommand?: true
}

/** An error, warning or info about a spec, host or cluster. Both templates get the finding's arguments. */
export type FindingDefinition = Advice & {
  readonly text: string
  /** The suggested fix, which is shown after "next:". */
  readonly fix: string
  readonly condition?: FindingCondition
  /** Marks standing advice for a healthy cluster, which emits no event. */
  readonly isAdvice?: true
}

export type CatalogEntry = string | FindingDefinition | (Advice & { readonly text: string })

/** Message templates by code. Each `{name}` is replaced with the argument of that name. */
export type Catalog = {
  readonly [code: `finding.${string}`]: FindingDefinition
  readonly [code: string]: CatalogEntry
}

/** The fix of a finding that is purely informational. */
export const NO_ACTION = 'nothing to do'

/** A template tag for a finding's `fix` that has a remedy in it. */
export const fix = (text: TemplateStringsArray, remedy: Remedy) => ({ fix: text.join('{remedy}'), remedy })

/** The same for its `orElse`. */
export const orElse = (text: TemplateStringsArray, remedy: Remedy) => ({
  orElse: text.join('{remedy}'),
  remedy,
})

/** The end of a fix that asks for a host to be brought back. */
export const IF_HOST_IS_LOST = orElse`; if {host} is permanently lost, run ${REPLACE_HOST}`
