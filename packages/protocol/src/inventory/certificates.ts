import * as z from 'zod'

/** Milliseconds since 1970, within the range of a valid Date. */
const ExpirySchema = z.int().min(0).max(8_640_000_000_000_000)
const expiries = z.record(z.string().max(64), ExpirySchema)

/**
 * The expiry times of a host's k3s certificates, by path under the k3s data folder. Empty if there is no k3s.
 * Older Drover agents don't report this.
 */
export const HostCertificatesSchema = z.strictObject({
  leaves: expiries.describe('what k3s renews when it starts, up to 120 days before the end'),
  authorities: expiries.describe('of a server, the CAs of its cluster'),
  served: ExpirySchema.nullable().describe("of a server, what port 6443 shows; null: it doesn't answer"),
  isOfOtherCa: z
    .literal(true)
    .optional()
    .describe("what port 6443 shows wasn't signed by the CA that signs now"),
})
export type HostCertificates = z.infer<typeof HostCertificatesSchema>
