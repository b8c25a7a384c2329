import * as z from 'zod'
import { NameSchema, Sha256Schema } from '../ids.ts'
import { SecretRevisionsSchema } from '../secrets/references.ts'
import { ChartStatusSchema } from './chart-status.ts'
import { defineFact } from './define-fact.ts'

const ManifestFactSchema = z.lazy(() =>
  z.strictObject({
    sha256: Sha256Schema.describe('of the file with its references to named secrets, not their values'),
    secrets: SecretRevisionsSchema.optional().describe('the revisions of the named secrets in it'),
    changed: z.boolean().describe("it isn't as Drover wrote it"),
    applied: z.boolean().describe('k3s has applied these very bytes, all of them'),
    ready: z
      .boolean()
      .describe('what it made is there, and its pods are ready; of an empty one: all that it made is gone'),
    said: z.string().max(400).nullable().describe('why not, as k3s or the pod says it'),
    chart: ChartStatusSchema.optional(),
  }),
)

/** The status of each Drover-managed file in a server's auto-deploy manifests folder, by name. */
export const manifestsFact = defineFact({
  schema: z.lazy(() => z.record(NameSchema, ManifestFactSchema)),
  bare: {},
})
