import * as z from 'zod'

/** One address of one NIC. */
const AddressSchema = z.strictObject({
  iface: z.string().max(15),
  ip: z.union([z.ipv4(), z.ipv6()]),
  prefix: z.int().min(0).max(128),
  dynamic: z.boolean().describe('given by DHCP or router advertisement'),
  passing: z
    .enum(['secondary', 'temporary', 'deprecated'])
    .optional()
    .describe("the kernel's own mark of an address that others can't rely on"),
  source: z
    .string()
    .max(200)
    .nullable()
    .optional()
    .describe('the route by which the kernel sends from this address; null: it sends from another one'),
})
export type Address = z.infer<typeof AddressSchema>

const NicSchema = z.strictObject({
  name: z.string().max(15),
  mac: z.string().max(64),
  mtu: z.int(),
  state: z.string().max(16).describe('operstate of the kernel: up, down, unknown'),
  physical: z.boolean().describe('has a device behind it in /sys/class/net'),
  kind: z.string().max(32).nullable().describe('bridge, vlan, veth, wireguard …; null for plain hardware'),
  addresses: z.array(AddressSchema).max(64),
  vpn: z
    .strictObject({
      port: z
        .int()
        .min(1)
        .max(65_535)
        .nullable()
        .describe('the UDP port at which its peers reach it; null: not known'),
    })
    .exactOptional()
    .describe('it is a tunnel'),
})

const RouteSchema = z.strictObject({
  dst: z.string().max(64),
  via: z.string().max(64).nullable(),
  dev: z.string().max(15).nullable(),
  metric: z.int(),
  table: z.string().max(32),
})

/**
 * A host's NICs, addresses and routes, from `ip -j` and /sys/class/net. The default route includes the output
 * line that it was read from.
 */
export const NetworkSectionSchema = z.strictObject({
  nics: z.array(NicSchema).max(512),
  routes: z.array(RouteSchema).max(1024),
  defaultRoute: z
    .strictObject({
      iface: z.string(),
      via: z.string().nullable(),
      source: z.string().nullable(),
      evidence: z.string().max(400).describe('the line it was read from'),
    })
    .nullable(),
})
export type NetworkSection = z.infer<typeof NetworkSectionSchema>
