import * as z from 'zod'
import type { Address } from '@drover/protocol'
import { parseJsonAs } from '../json.ts'

/** The value that `ip -j addr` prints for an infinite lifetime. */
const INFINITE_LIFETIME = 4_294_967_295

const AddressRow = z.object({
  local: z.string().optional(),
  prefixlen: z.int().optional(),
  scope: z.string().optional(),
  dynamic: z.boolean().optional(),
  tentative: z.boolean().optional(),
  dadfailed: z.boolean().optional(),
  secondary: z.boolean().optional(),
  temporary: z.boolean().optional(),
  deprecated: z.boolean().optional(),
  valid_life_time: z.number().optional(),
})

const LinkRow = z.object({
  ifname: z.string().max(15).optional(),
  ifindex: z.int().optional(),
  flags: z.array(z.string()).default([]),
  mtu: z.int().default(0),
  operstate: z.string().default('UNKNOWN'),
  link_type: z.string().default(''),
  address: z.string().default(''),
  master: z.string().optional(),
  linkinfo: z.object({ info_kind: z.string().optional() }).optional(),
  addr_info: z.array(AddressRow).default([]),
})

/**
 * A network interface from `ip -j -d addr`, with its usable addresses. Host-scope and link-scope addresses,
 * and those that failed duplicate address detection, are excluded.
 */
export type IpLink = {
  readonly name: string
  readonly mac: string
  readonly mtu: number
  readonly state: string
  readonly kind: string | null
  readonly master: string | null
  readonly loopback: boolean
  readonly pointToPoint: boolean
  readonly addresses: readonly Address[]
}

/**
 * Parses `ip -j -d addr` output, and throws if it is invalid. Skips the empty rows that older iproute2 prints
 * for filtered interfaces.
 */
export const parseIpAddr = (text: string): readonly IpLink[] => {
  const rows = z.array(LinkRow).parse(JSON.parse(text.trim() === '' ? '[]' : text))
  return rows.flatMap((row) => (row.ifname === undefined ? [] : [linkOf(row.ifname, row)]))
}

const linkOf = (name: string, row: z.infer<typeof LinkRow>): IpLink => ({
  name,
  mac: row.address.slice(0, 64),
  mtu: row.mtu,
  state: row.operstate.toLowerCase().slice(0, 16),
  kind: row.linkinfo?.info_kind?.slice(0, 32) ?? null,
  master: row.master ?? null,
  loopback: row.link_type === 'loopback' || row.flags.includes('LOOPBACK'),
  pointToPoint: row.flags.includes('POINTOPOINT'),
  addresses: row.addr_info.flatMap((info) => addressOf(name, info)),
})

/** Ordered from most to least specific, because a temporary IPv6 address is also a secondary one. */
const UNSTABLE_FLAGS = ['temporary', 'deprecated', 'secondary'] as const

const addressOf = (iface: string, row: z.infer<typeof AddressRow>): readonly Address[] => {
  const { local, prefixlen, scope, tentative, dadfailed } = row
  if (local === undefined || prefixlen === undefined) return []
  if (scope === 'host' || scope === 'link' || tentative === true || dadfailed === true) return []
  const expires = row.valid_life_time !== undefined && row.valid_life_time < INFINITE_LIFETIME
  const passing = UNSTABLE_FLAGS.find((mark) => row[mark] === true)
  return [
    {
      iface,
      ip: local,
      prefix: prefixlen,
      dynamic: row.dynamic === true || expires,
      ...(passing === undefined ? {} : { passing }),
    },
  ]
}

const Hop = z.object({
  gateway: z.string().optional(),
  via: z.object({ host: z.string() }).optional(),
  dev: z.string().max(15).optional(),
  flags: z.array(z.string()).default([]),
})

const RouteRow = z.object({
  type: z.string().default('unicast'),
  dst: z.string().max(64),
  gateway: z.string().max(64).optional(),
  via: z.object({ host: z.string() }).optional(),
  dev: z.string().max(15).optional(),
  table: z.union([z.string(), z.number()]).default('main'),
  protocol: z.string().optional(),
  scope: z.string().optional(),
  prefsrc: z.string().optional(),
  metric: z.int().default(0),
  flags: z.array(z.string()).default([]),
  nexthops: z.array(Hop).default([]),
})

/**
 * A route from `ip -j -4 route show table all` (or -6). `hops` above 1 means equal-cost paths, in which case
 * `via` and `dev` describe the first.
 */
export type IpRoute = {
  readonly family: 4 | 6
  readonly dst: string
  readonly via: string | null
  readonly dev: string | null
  readonly metric: number
  readonly table: string
  readonly source: string | null
  readonly hops: number
  readonly alive: boolean
  /** The route formatted as `ip route` prints it. */
  readonly line: string
}

/** Parses the unicast routes of one address family, excluding the local table. Throws on invalid output. */
export const parseIpRoute = (text: string, family: 4 | 6): readonly IpRoute[] => {
  const rows = z.array(RouteRow).parse(JSON.parse(text.trim() === '' ? '[]' : text))
  return rows
    .filter((row) => row.type === 'unicast' && row.table !== 'local')
    .map((row) => routeOf(row, family))
}

const routeOf = (row: z.infer<typeof RouteRow>, family: 4 | 6): IpRoute => {
  const hop = row.nexthops.find((one) => isAlive(one.flags)) ?? row.nexthops[0] ?? row
  const via = hop.gateway ?? hop.via?.host ?? null
  const dev = hop.dev ?? null
  return {
    family,
    dst: row.dst,
    via,
    dev,
    metric: row.metric,
    table: String(row.table).slice(0, 32),
    source: row.prefsrc ?? null,
    hops: Math.max(1, row.nexthops.length),
    alive: isAlive(row.flags) && isAlive(hop.flags),
    line: lineOf(row, via, dev),
  }
}

const isAlive = (flags: readonly string[]): boolean => !flags.includes('dead') && !flags.includes('linkdown')

const lineOf = (row: z.infer<typeof RouteRow>, via: string | null, dev: string | null): string =>
  [
    row.dst,
    ...(via === null ? [] : ['via', via]),
    ...(dev === null ? [] : ['dev', dev]),
    ...(row.protocol === undefined ? [] : ['proto', row.protocol]),
    ...(row.scope === undefined || row.scope === 'global' ? [] : ['scope', row.scope]),
    ...(row.prefsrc === undefined ? [] : ['src', row.prefsrc]),
    ...(row.metric === 0 ? [] : ['metric', String(row.metric)]),
  ].join(' ')

const RouteGetSchema = z
  .array(z.object({ dev: z.string(), table: z.union([z.string(), z.number()]).optional() }))
  .min(1)

/**
 * Parses `ip -j route get ADDRESS` output. Returns null if there is no route, or if iproute2 is too old to
 * print JSON for it.
 */
export const parseRouteGet = (
  text: string,
): { readonly dev: string; readonly table: string | null } | null => {
  const [first] = parseJsonAs(RouteGetSchema, text) ?? []
  return first === undefined
    ? null
    : { dev: first.dev, table: first.table === undefined ? null : String(first.table) }
}
