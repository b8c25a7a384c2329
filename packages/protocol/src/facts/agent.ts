import * as z from 'zod'
import { defineFact, defineFactWithView } from './define-fact.ts'

/**
 * The installed release of the Drover agent, the pinned release key, and why the host's policy or VETO file
 * forbids an update. No plan depends on it.
 */
export const agentFact = defineFactWithView({
  schema: z.lazy(() =>
    z
      .strictObject({
        release: z.string().max(128),
        key: z.string().max(64).nullable(),
        denied: z.string().max(300).nullable(),
      })
      .nullable(),
  ),
  bare: null,
  view: (): null => null,
})

/**
 * Whether the Drover agent can change Node labels without restarting k3s. It is always true, and stays
 * because stored reports have it.
 */
export const canRelabelNodeFact = defineFact({ schema: z.lazy(() => z.boolean()), bare: false })

/** The entries of `deny_options` in the host's policy.json, so that a plan can report a denial beforehand. */
export const deniedOptionsFact = defineFact({
  schema: z.lazy(() => z.array(z.string().max(200)).max(256).readonly()),
  bare: [],
})
