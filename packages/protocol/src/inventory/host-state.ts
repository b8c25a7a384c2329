import * as z from 'zod'
import { ExistingK3sSchema } from './existing-k3s.ts'
import { HostTraitsSchema } from './traits.ts'

/** Milliseconds since 1970, within the range of a valid Date. */
const ExpirySchema = z.int().min(0).max(8_640_000_000_000_000)
const expiries = z.record(z.string().max(64), ExpirySchema)

/**
 * The expiry times of a host's k3s certificates, by path under the k3s data folder. Empty if there is no k3s.
 * Older Drover agents don't report this.
 */
const HostCertificatesSchema = z.strictObject({
  leaves: expiries.describe('what k3s renews when it starts, up to 120 days before the end'),
  authorities: expiries.describe('of a server, the CAs of its cluster'),
  served: ExpirySchema.nullable().describe("of a server, what port 6443 shows; null: it doesn't answer"),
  isOfOtherCa: z
    .literal(true)
    .optional()
    .describe("what port 6443 shows wasn't signed by the CA that signs now"),
})
export type HostCertificates = z.infer<typeof HostCertificatesSchema>

const names = z.array(z.string().max(200)).max(256)

/** The host properties that matter to k3s, other than hardware and network. */
export const HostStateSectionSchema = z.strictObject({
  cgroup: z.enum(['v1', 'v2']),
  modules: z.record(z.string().max(32), z.enum(['loaded', 'builtin', 'available', 'missing'])),
  usedPorts: names.describe('k3s ports that something else holds, as tcp/6443 (nginx)'),
  foreignK3s: names.describe('traces of a k3s that Drover did not install'),
  kernel: z.record(z.string().max(64), z.int()).describe('sysctl values that protect-kernel-defaults needs'),
  data: z.strictObject({
    path: z.string().max(200),
    filesystem: z.string().max(32),
    freeMb: z.int(),
    fsyncP99Us: z.int().nullable().describe('p99 of 200 bounded 4 KiB write+fsync pairs; null: not measured'),
  }),
  traits: HostTraitsSchema.optional(),
  certificates: HostCertificatesSchema.optional(),
  existing: ExistingK3sSchema.optional(),
})
export type HostStateSection = z.infer<typeof HostStateSectionSchema>
