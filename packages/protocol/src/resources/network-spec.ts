import * as z from 'zod'
import { NodeNameSchema } from '../base/ids.ts'
import { parseAddress, parseCidr } from '../net/cidr.ts'
import { DEFAULT_NETWORK_RANGES } from '../net/ranges.ts'

/** Any interface name that Linux accepts, unless it starts like an IP address or a command-line option. */
const interfaceName = z.string().regex(/^(?!-|\d+\.\d+\.)[\p{L}\p{N}!-.;-@[-`{-~]{1,15}$/u)

const cidr = z.union([z.cidrv4(), z.cidrv6()])

/**
 * Accepts one value, or two separated by a comma as in k3s. The IP families of the values are validated
 * later, by the spec's checks.
 */
const oneOrTwo = (parse: (text: string) => unknown, message: string) =>
  z
    .string()
    .refine(
      (text) => text.split(',').length <= 2 && text.split(',').every((item) => parse(item) !== null),
      message,
    )

const cidrs = oneOrTwo(parseCidr, 'must be a CIDR, or one of each IP family')

const joinUrl = z
  .string()
  .regex(
    /^https:\/\/(?:[A-Za-z0-9](?:[A-Za-z0-9.-]{0,252}[A-Za-z0-9])?|\[[0-9A-Fa-f:.]{2,45}\])(?::[1-9]\d{0,4})?\/?$/,
    'must be a URL such as https://lb.example.org:6443',
  )

export const NetworkSpecSchema = z.strictObject({
  node: z
    .union([cidrs, interfaceName])
    .describe('CIDR with the node addresses (or one of each IP family), or the name of an interface')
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
      'the flannel backend for pod traffic between hosts; wireguard-native encrypts it; default: the one that the cluster has; for a new one, wireguard-native between public addresses, and otherwise vxlan',
    )
    .optional(),
  cni: z
    .enum(['cilium', 'calico', 'other'])
    .describe('the CNI that replaces flannel, whose ports the firewall opens; default: that of the add-ons')
    .optional(),
  pods: cidrs
    .default(DEFAULT_NETWORK_RANGES[4].pods)
    .describe("CIDR of pods, or one of each IP family for dual stack; it can't be changed later"),
  services: cidrs
    .default(DEFAULT_NETWORK_RANGES[4].services)
    .describe("CIDR of Services, or one of each IP family for dual stack; it can't be changed later"),
  followAddresses: z
    .boolean()
    .optional()
    .describe('move a host to its new address automatically, while etcd keeps its quorum; default: true'),
  standalone: z
    .boolean()
    .optional()
    .describe(
      'while the cluster is one host on SQLite, its Node has a fixed address and starts without a network; default: true, unless the spec sets its addresses or its CNI',
    ),
  joinUrl: joinUrl
    .optional()
    .describe("the URL that agents join through, such as a load balancer's; default: that of a server"),
})

/** The network settings of one host under `nodes`. */
export const nodeNetworkFields = {
  address: oneOrTwo(parseAddress, 'must be an address such as 10.0.0.11, or one of each IP family')
    .optional()
    .describe('the node address, or one of each family with a comma between; default: by network.node'),
  interface: interfaceName.optional().describe('the interface for pod traffic; default: that of the address'),
  nodeName: NodeNameSchema.optional().describe("the Node's name; default: the host's name"),
  joinUrl: joinUrl.optional().describe('the URL that this agent joins through; default: network.joinUrl'),
}
