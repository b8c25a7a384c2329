import * as z from 'zod'
import { defineFactWithView } from './define-fact.ts'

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
