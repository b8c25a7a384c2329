import * as z from 'zod'
import { ClusterNameSchema } from '../ids.ts'
import { PortsResponseSchema } from './ports.ts'

const LinkSchema = z.strictObject({
  use: z.enum(['node', 'external']).describe('for other nodes, or for people and clients'),
  iface: z.string(),
  ip: z.string(),
  network: z.string().nullable().describe("as a CIDR; null: the host doesn't report this address now"),
  mtu: z.int().nullable(),
  kind: z.string().nullable().describe('bond, vlan, bridge, vpn …; null: plain hardware, or not known'),
  gateway: z.string().nullable().describe("the gateway of this interface's default route; null: it has none"),
  why: z.string().describe('the evidence for this address'),
  rejected: z
    .array(z.strictObject({ iface: z.string(), ip: z.string(), why: z.string() }))
    .describe("the host's other addresses, 32 at most"),
})

/** A cluster's network topology: its hosts and their networks, the shared addresses, and the open ports. */
export const TopologySchema = z
  .strictObject({
    cluster: ClusterNameSchema,
    hosts: z
      .array(
        z.strictObject({ name: z.string(), role: z.enum(['server', 'agent']), links: z.array(LinkSchema) }),
      )
      .describe('servers first'),
    vip: z.string().nullable().describe('the virtual IP'),
    pools: z.array(z.string()).describe('addresses that MetalLB assigns to Services'),
    pods: z.string().describe('the range of pods'),
    services: z.string().describe('the range of Services'),
    ports: PortsResponseSchema,
  })
  .meta({ id: 'Topology' })
export type Topology = z.infer<typeof TopologySchema>
