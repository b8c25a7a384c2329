import * as z from 'zod'
import { RulesetSchema, FIREWALL_SOURCES } from '../firewall/ruleset.ts'
import { ClusterNameSchema, TimeSchema } from '../ids.ts'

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
