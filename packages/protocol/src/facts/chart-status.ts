import * as z from 'zod'
import { Sha256Schema } from '../ids.ts'

/** What a server knows about the Helm chart of an add-on, besides whether it is ready. */
export const ChartStatusSchema = z.lazy(() =>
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
