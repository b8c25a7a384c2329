import * as z from 'zod'
import { NameSchema, Sha256Schema } from '../base/ids.ts'
import { SecretRevisionsSchema } from '../secrets/references.ts'
import { defineFact } from './define-fact.ts'

/** What a server knows about the Helm chart of an add-on, besides whether it is ready. */
const ChartStatusSchema = z.lazy(() =>
  z.strictObject({
    installed: z.boolean().optional().describe('Helm has a release of it; absent: unknown'),
    version: z
      .string()
      .max(128)
      .optional()
      .describe('the chart version that its workloads are labelled with'),
    failed: z
      .strictObject({
        job: z.string().max(64).describe("the UID of k3s's Helm job"),
        isStale: z.boolean().describe('the failure is older than this manifest'),
      })
      .optional()
      .describe("Helm has failed, and won't succeed until its job is restarted"),
    changedAt: z.int().optional().describe('when it replaced a working revision that can be restored'),
    mayHaveMigrated: z
      .literal(true)
      .optional()
      .describe(
        'that revision has another version of the chart or of an image, and the release has a volume claim',
      ),
    rolledBack: z
      .strictObject({ sha256: Sha256Schema, said: z.string().max(400) })
      .optional()
      .describe('the manifest that was replaced by this earlier one, and why'),
    locked: z
      .literal(true)
      .optional()
      .describe('the chart refuses to be uninstalled until a user confirms it'),
  }),
)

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
