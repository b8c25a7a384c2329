import * as z from 'zod'
import { NicNameSchema } from '../firewall/ruleset.ts'
import { canonicalJson } from '../base/json.ts'

/**
 * Settings for the servers' virtual IP. Drover runs its own keepalived instance, separate from any other on
 * the host.
 */
export const VIP_SETTINGS = {
  unit: 'drover-vip',
  unitFile: '/etc/systemd/system/drover-vip.service',
  config: '/etc/drover/keepalived.conf',
  checkScript: '/etc/drover/keepalived-check',
  /** The name of the manifest that is used when kube-vip, rather than keepalived, provides the virtual IP. */
  manifest: 'kube-vip',
  image: 'ghcr.io/kube-vip/kube-vip:v1.2.3',
  /** The host port that kube-vip listens on while it runs. */
  metricsPort: 2112,
} as const

/** One server's configuration for the cluster's virtual IP. */
export const VipConfigSchema = z.lazy(() =>
  z.strictObject({
    address: z.ipv4().describe('the address that one of the servers has'),
    iface: NicNameSchema.describe('the interface of the node address, which gets it'),
    self: z.ipv4().describe('the node address of this server'),
    peers: z.array(z.ipv4()).max(8).describe('the node addresses of the other servers'),
  }),
)
export type VipConfig = z.infer<typeof VipConfigSchema>

/** Serialises a virtual IP config canonically, for comparison. Null stays null. */
export const serializeVipConfig = (config: VipConfig | null): string | null =>
  config === null ? null : canonicalJson({ ...config, peers: config.peers.toSorted() })
