import * as z from 'zod'
import { ClusterNameSchema, TimeSchema } from '../ids.ts'

/** The certificate expiry dates of one host, one cluster or the coordinator. */
export const CertificatesResponseSchema = z
  .strictObject({
    cluster: ClusterNameSchema.nullable().describe("null: the coordinator's own"),
    host: z.string().nullable().describe("null: they don't belong to one host"),
    use: z
      .enum(['k3s', 'api', 'ca', 'coordinator'])
      .describe(
        'k3s: what k3s on the host works with, renewed when it starts; api: what port 6443 of a server shows; ca: the CAs of the cluster; coordinator: what hosts and the CLI connect to',
      ),
    endsAt: TimeSchema.nullable().describe('when the first of them ends; null: not known'),
    unknown: z
      .enum(['old-agent', 'not-told'])
      .nullable()
      .describe(
        "why endsAt isn't known: the Drover agent is too old to report it, or there was nothing to report",
      ),
    certificates: z
      .array(z.strictObject({ file: z.string(), endsAt: TimeSchema }))
      .describe("each of them, by its file below k3s's data folder; empty where there is only one"),
  })
  .meta({ id: 'Certificates' })
export type CertificatesResponse = z.infer<typeof CertificatesResponseSchema>
