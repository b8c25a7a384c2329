import type * as z from 'zod'
import { once } from '../once.ts'

/** Defines a kind of one-time operation that a user can request, such as a restore or a snapshot. */
export type RequestDefinition<K extends string, P> = {
  readonly kind: K
  readonly params: z.ZodType<P>
  /**
   * Whether a user must approve the request's plan. Requests without approval only read data or take a
   * snapshot.
   */
  readonly needsApproval: boolean
}

/**
 * Defines a request, keeping its literal kind and inferring the params type. The schema is built on first
 * use.
 */
export const defineRequest = <const K extends string, P>(
  definition: Omit<RequestDefinition<K, P>, 'params'> & { readonly params: () => z.ZodType<P> },
): RequestDefinition<K, P> => {
  const params = once(definition.params)
  return Object.freeze({
    ...definition,
    get params() {
      return params()
    },
  })
}
