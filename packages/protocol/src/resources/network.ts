import * as z from 'zod'
import { FIREWALL_SOURCES, RulesetSchema } from '../firewall/ruleset.ts'
import { ClusterNameSchema, TimeSchema } from '../base/ids.ts'
import { FindingResponseSchema } from './plan.ts'

const address = z.union([z.ipv4(), z.ipv6()])

/** Query of GET …/ports. */
export const PortsQuerySchema = z.strictObject({
  from: address.optional().describe('only what can be reached from this address'),
})

const OpeningSchema = z.strictObject({
  on: z
    .enum(['all', 'servers', 'agents', 'one'])
    .describe('the hosts that it applies to; one: the named host'),
  host: z.string().nullable(),
  proto: z.enum(['tcp', 'udp']),
  ports: z.array(z.union([z.int(), z.string()])),
  from: z.enum(FIREWALL_SOURCES).describe('who can reach them'),
  for: z.string().describe('what they are for'),
  hosts: z.int().describe('the number of those hosts'),
  inForce: z.int().nullable().describe('on how many of them these rules are in force; null: there are none'),
  measured: z
    .strictObject({ tried: z.int(), reached: z.int() })
    .exactOptional()
    .describe('the paths between nodes on which the last network check probed them; absent: none'),
})

/** The open ports of a cluster's hosts, with their allowed sources and purpose. */
export const PortsResponseSchema = z
  .strictObject({
    cluster: ClusterNameSchema,
    measuredAt: TimeSchema.exactOptional().describe('the time of the last network check'),
    closed: z
      .boolean()
      .describe(
        'whether Drover closes all other ports; false: the spec has no firewall, and these are the required ports',
      ),
    admins: z.array(z.string()).describe('the networks of firewall.admins'),
    outside: z
      .boolean()
      .describe("whether node-only and server-only ports are closed on a host's other interfaces"),
    asked: z
      .strictObject({
        address,
        is: z.array(z.enum(FIREWALL_SOURCES)).describe('how the rules classify the address'),
      })
      .nullable()
      .describe('the address in the query'),
    openings: z.array(OpeningSchema),
  })
  .meta({ id: 'Ports' })
export type PortsResponse = z.infer<typeof PortsResponseSchema>

/** A host's desired firewall rules, and whether they are in force. */
export const HostFirewallRulesSchema = z
  .strictObject({
    ruleset: RulesetSchema.nullable().describe('null: its spec has no firewall'),
    inForce: z.boolean(),
    seenAt: TimeSchema.nullable().describe('when the host last reported its rules'),
  })
  .meta({ id: 'HostRules' })

const FlowSchema = z.strictObject({
  sent: z.int(),
  lost: z.int(),
  mtu: z.int().describe('of the interface that the datagrams left by'),
  pathMtu: z.int().describe('the largest packet that arrived unfragmented; 0: none did'),
})

const PathSchema = z.strictObject({
  from: z.string(),
  to: z.string(),
  secondFamily: z
    .enum(['IPv4', 'IPv6'])
    .exactOptional()
    .describe("set on the additional path that is probed in a dual-stack cluster's second IP family"),
  ports: z.array(
    z.strictObject({
      proto: z.enum(['tcp', 'udp']),
      port: z.int(),
      for: z.string(),
      state: z
        .enum(['open', 'reached', 'closed', 'silent'])
        .describe(
          'reached: the host answered, and nothing listens there; closed: something rejects it; silent: something drops it',
        ),
    }),
  ),
  rttUs: z.int().nullable().describe('the shortest round trip in microseconds'),
  underlay: FlowSchema.nullable().describe(
    "between the node addresses; null once k3s has the overlay's port",
  ),
  overlay: FlowSchema.nullable().describe('through the pod network; null until k3s runs on both'),
  pod: z.boolean().nullable().describe('whether a full-size packet reached a pod there; null: it has none'),
})

/** The results of a cluster's hosts probing each other. */
export const NetworkCheckSchema = z
  .strictObject({
    cluster: ClusterNameSchema,
    at: TimeSchema,
    hosts: z.array(z.string()).describe('the hosts that took part, servers first'),
    sampled: z.boolean().describe('only some paths were probed, because there are too many hosts'),
    paths: z.array(PathSchema),
    findings: z.array(FindingResponseSchema),
  })
  .meta({ id: 'NetworkCheck' })
export type NetworkCheck = z.infer<typeof NetworkCheckSchema>
/** The measured network path from one host to another. */
export type NetworkPath = NetworkCheck['paths'][number]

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
