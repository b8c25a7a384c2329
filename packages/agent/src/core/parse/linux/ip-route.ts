import * as z from 'zod'
import { parseJsonAs } from '../json.ts'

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
