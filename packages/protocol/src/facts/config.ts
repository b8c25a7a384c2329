import * as z from 'zod'
import { CredentialGenerationsSchema } from '../k3s/rotation.ts'
import { writtenFilesSchema } from '../k3s/spec-files.ts'
import { defineFact, defineFactWithView } from './define-fact.ts'
import { Sha256Schema } from '../base/ids.ts'
import { EMPTY_SYSCTL_STATE, SysctlsSchema } from '../k3s/kubelet.ts'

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
          .describe('more damaged keys, which a Drover agent before 0.38.0 lists apart'),
        damaged: z
          .array(z.string())
          .readonly()
          .optional()
          .describe('damaged keys of 60-adopted.yaml; absent: none'),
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

/**
 * The CA that the host's k3s trusts, or null if the host has no tokens from Drover. Planner rules don't see
 * the hashes: the coordinator compares them with those reported by the cluster's servers.
 */
export const trustedCaFact = defineFactWithView({
  schema: z.lazy(() =>
    z
      .strictObject({
        ca: Sha256Schema.nullable().describe(
          "of a server, its cluster's CA as k3s itself names it in server/token; null: there is none yet",
        ),
        pinned: Sha256Schema.nullable().describe(
          'the CA that a server must have before k3s sends it a token; null: it sends it to any',
        ),
      })
      .nullable(),
  ),
  bare: null,
  view: () => null,
})

/** The sysctl values that `protect-kernel-defaults` checks. */
export const sysctlsFact = defineFact({ schema: SysctlsSchema, bare: EMPTY_SYSCTL_STATE })
