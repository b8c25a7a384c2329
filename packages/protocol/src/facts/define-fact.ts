import type * as z from 'zod'
import type { DeepReadonly } from '../base/json.ts'

/**
 * Defines a fact: one part of a host's state that its Drover agent reports. `schema` is the reported shape.
 * `bare` is the value on a fresh host, also used when an older agent doesn't report the fact. `view` reduces
 * the value to the part that the planner reads and predicts.
 */
type FactDefinition<T, V> = {
  readonly schema: z.ZodType<T>
  readonly bare: NoInfer<T>
  readonly view: (reported: DeepReadonly<T>) => V
}

/** Defines a fact whose full reported value is visible to planner rules. */
export const defineFact = <T>(
  fact: Omit<FactDefinition<T, DeepReadonly<T>>, 'view'>,
): FactDefinition<T, DeepReadonly<T>> => Object.freeze({ ...fact, view: (reported) => reported })

/** Defines a fact of which planner rules see only a part. The rest is for display. */
export const defineFactWithView = <T, V>(fact: FactDefinition<T, V>): FactDefinition<T, V> =>
  Object.freeze(fact)
