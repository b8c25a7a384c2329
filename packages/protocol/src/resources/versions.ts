import * as z from 'zod'
import { ClusterNameSchema } from '../base/ids.ts'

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
      .describe("the desired version: the spec's for k3s, the coordinator's for a Drover agent"),
    later: z
      .array(z.string())
      .optional()
      .describe(
        'hosts that were unreachable during the upgrade; they get the desired version when they reconnect',
      ),
    newest: z
      .string()
      .nullable()
      .describe('for k3s, the newest release of the same minor version; null: unknown'),
  })
  .meta({ id: 'Version' })
export type VersionResponse = z.infer<typeof VersionResponseSchema>
