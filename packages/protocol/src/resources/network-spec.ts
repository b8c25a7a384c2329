import * as z from 'zod'
import { DEFAULT_NETWORK_RANGES } from '../net/default-ranges.ts'

/** Any interface name that Linux accepts, unless it starts like an IP address or a command-line option. */
const interfaceName = z.string().regex(/^(?!-|\d+\.\d+\.)[\p{L}\p{N}!-.;-@[-`{-~]{1,15}$/u)

const cidr = z.union([z.cidrv4(), z.cidrv6()])

export const NetworkSpecSchema = z.strictObject({
  node: z
    .union([cidr, interfaceName])
    .describe('CIDR with the node addresses, or the name of an interface')
    .optional(),
  external: z
    .union([cidr, interfaceName])
    .describe(
      'CIDR or interface by which clients reach the hosts, if it differs from the node network; node-only ports are closed there',
    )
    .optional(),
  flannel: z
    .enum(['vxlan', 'wireguard-native', 'host-gw', 'none'])
    .describe(
      'the flannel backend for pod traffic between hosts; wireguard-native encrypts it; default: vxlan',
    )
    .optional(),
  pods: cidr.default(DEFAULT_NETWORK_RANGES[4].pods).describe("CIDR of pods, which can't be changed later"),
  services: cidr
    .default(DEFAULT_NETWORK_RANGES[4].services)
    .describe("CIDR of Services, which can't be changed later"),
})

/** The network settings of one host under `nodes`. */
export const nodeNetworkFields = {
  address: z
    .string()
    .max(100)
    .optional()
    .describe('the node address, or one of each family with a comma between; default: by network.node'),
  interface: interfaceName.optional().describe('the interface for pod traffic; default: that of the address'),
  nodeName: z.string().max(253).optional().describe("the Node's name; default: the host's name"),
}
