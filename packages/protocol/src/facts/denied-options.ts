import * as z from 'zod'
import { defineFact } from './define-fact.ts'

/** The entries of `deny_options` in the host's policy.json, so that a plan can report a denial beforehand. */
export const deniedOptionsFact = defineFact({
  schema: z.lazy(() => z.array(z.string().max(200)).max(256).readonly()),
  bare: [],
})
