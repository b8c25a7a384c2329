import * as z from 'zod'
import { CredentialGenerationsSchema } from '../rotation.ts'
import { writtenFilesSchema } from '../k3s/spec-files.ts'
import { defineFact } from './define-fact.ts'

/**
 * What a host reports about its k3s config: the text of Drover's drop-in, the keys that later drop-ins
 * override (key to file), and which rotation of each token and key the host has.
 */
export const k3sConfigFact = defineFact({
  schema: z.lazy(() =>
    z
      .strictObject({
        text: z.string().max(32_768),
        overridden: z.record(z.string(), z.string()),
        serviceOverrides: z
          .record(z.string(), z.string())
          .optional()
          .describe(
            'what in the service of k3s overrides the drop-in, to the file that sets it; absent: nothing',
          ),
        repairable: z
          .array(z.string())
          .readonly()
          .optional()
          .describe('damaged keys of 60-adopted.yaml that can be restored from before-drover; absent: none'),
        damaged: z
          .array(z.string())
          .readonly()
          .optional()
          .describe('damaged keys that need a person; absent: none'),
        files: writtenFilesSchema()
          .optional()
          .describe("the spec's files that Drover has written; absent: none"),
        kept: z
          .record(z.string(), z.array(z.string()).readonly())
          .optional()
          .describe('the settings in 60-adopted.yaml, without secrets; absent: none'),
        held: CredentialGenerationsSchema.optional().describe(
          'which tokens and keys it has; absent: its Drover agent is too old to tell',
        ),
      })
      .nullable(),
  ),
  bare: null,
})
