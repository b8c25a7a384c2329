import * as z from 'zod'
import { ClusterNameSchema } from '../ids.ts'

/** One version of a program, and the hosts that run it. */
export const VersionResponseSchema = z
  .strictObject({
    cluster: ClusterNameSchema.nullable().describe('null: hosts without a cluster, or the coordinator'),
    program: z.enum(['k3s', 'drover-agent', 'coordinator']),
    version: z.string().nullable().describe('null: not reported yet'),
    hosts: z.array(z.string()).describe('the hosts that run it, by name'),
    wanted: z
      .string()
      .nullable()
      .describe("the version that it should be: of k3s the spec's, of a Drover agent the coordinator's"),
    later: z
      .array(z.string())
      .optional()
      .describe(
        'of these hosts, those that were silent when their turn came: they get the wanted version when they are back',
      ),
    newest: z
      .string()
      .nullable()
      .describe(
        'of k3s, the newest release of the same minor version, if the coordinator could find out; null: not known',
      ),
  })
  .meta({ id: 'Version' })
export type VersionResponse = z.infer<typeof VersionResponseSchema>
