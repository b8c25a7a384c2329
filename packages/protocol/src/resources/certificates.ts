import * as z from 'zod'
import { ClusterNameSchema, TimeSchema } from '../base/ids.ts'

/** The certificate expiry dates of one host, one cluster or the coordinator. */
export const CertificatesResponseSchema = z
  .strictObject({
    cluster: ClusterNameSchema.nullable().describe("null: the coordinator's own"),
    host: z.string().nullable().describe("null: they don't belong to one host"),
    use: z
      .enum(['k3s', 'api', 'ca', 'coordinator'])
      .describe(
        "k3s: the certificates of k3s on the host, renewed when it starts; api: the serving certificate on port 6443 of a server; ca: the cluster's CAs; coordinator: the coordinator's TLS certificate",
      ),
    endsAt: TimeSchema.nullable().describe('the earliest expiry time; null: unknown'),
    unknown: z
      .enum(['old-agent', 'not-told'])
      .nullable()
      .describe(
        "why endsAt isn't known: the Drover agent is too old to report it, or there was nothing to report",
      ),
    certificates: z
      .array(z.strictObject({ file: z.string(), endsAt: TimeSchema }))
      .describe("each certificate, by its path in k3s's data directory; empty if there is only one"),
  })
  .meta({ id: 'Certificates' })
export type CertificatesResponse = z.infer<typeof CertificatesResponseSchema>
