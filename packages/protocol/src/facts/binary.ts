import * as z from 'zod'
import { Sha256Schema } from '../ids.ts'
import { defineFact } from './define-fact.ts'

/** The version and hash of the installed `/usr/local/bin/k3s`, or null if there is none. */
export const k3sBinaryFact = defineFact({
  schema: z.lazy(() => z.strictObject({ version: z.string().max(64), sha256: Sha256Schema }).nullable()),
  bare: null,
})
