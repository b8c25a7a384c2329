import {
  canonicalAddress,
  holds,
  type HostId,
  type NetworkPath,
  parseCidr,
  type PortsShown,
  render,
  type Role,
  type RouteAnswer,
  type Source,
  SOURCES,
} from '@drover/protocol'
import type { Opening } from '../core/planner/firewall/cluster-ports.ts'
import { hostOpenings, openingsOf } from '../core/planner/firewall/openings.ts'
import { desiredFirewall, settledMembers } from '../core/planner/firewall/ruleset.ts'
import type { ClusterRow } from '../store/clusters.ts'
import type { HostRow } from '../store/hosts.ts'
import { nameOf } from '../world/name-of.ts'
import { ownOf } from '../world/view.ts'
import { clusterOf, type World } from '../world/world.ts'

type Shown = PortsShown['openings'][number]

const idsOf = ({ settled }: ClusterRow, role?: Role): readonly HostId[] =>
  (Object.keys(settled.roles) as HostId[]).filter((id) => role === undefined || settled.roles[id] === role)

/** Returns true if a host's active firewall rules are exactly those derived from the spec and members. */
const isInForce = (world: World, cluster: ClusterRow, id: HostId): boolean => {
  const host = world.hosts.get(id)
  const active = host === undefined ? null : ownOf(host).own.firewall.active
  return active !== null && active.rules === desiredFirewall(cluster, id)?.rules
}

/** Builds the view of a host's desired firewall rules, and whether they are in force. */
export const showRules = (world: World, { id, facts }: HostRow): RouteAnswer<'host.rules'> => {
  const cluster = clusterOf(world, id)
  return {
    ruleset: (cluster && desiredFirewall(cluster, id)?.ruleset) ?? null,
    inForce: cluster !== null && isInForce(world, cluster, id),
    seenAt: facts?.seenAt ?? null,
  }
}

const sameText = ({ from, proto, ports, why }: Opening): string => JSON.stringify([from, proto, ports, why])

type OfRole = Exclude<Shown['on'], 'one'>

/** Groups openings by role. One that servers and agents share is listed once, for `all`. */
const byRole = (cluster: ClusterRow): readonly (readonly [OfRole, Opening])[] => {
  const servers = openingsOf(cluster.spec, 'server')
  const agents = idsOf(cluster, 'agent').length > 0 ? openingsOf(cluster.spec, 'agent') : servers
  const [onServers, onAgents] = [servers, agents].map((all) => new Set(all.map(sameText)))
  return [
    ...servers.map((one) => [onAgents?.has(sameText(one)) === true ? 'all' : 'servers', one] as const),
    ...agents.filter((one) => onServers?.has(sameText(one)) !== true).map((one) => ['agents', one] as const),
  ]
}

const whoIs = ({ spec, settled }: ClusterRow, address: string): readonly Source[] => {
  const { list } = settledMembers(settled)
  const wanted = canonicalAddress(address)
  const is: Readonly<Record<Source, boolean>> = {
    anyone: true,
    admins: (spec.firewall?.admins ?? []).some((text) => {
      const cidr = parseCidr(text)
      return cidr !== null && holds(cidr, address)
    }),
    nodes: list.nodes.includes(wanted),
    servers: list.servers.includes(wanted),
  }
  return SOURCES.filter((source) => is[source])
}

/** Lists the openings for whole roles, then those for single hosts, each with the hosts it applies to. */
const openingsIn = (
  world: World,
  cluster: ClusterRow,
): readonly {
  readonly on: Shown['on']
  readonly host: string | null
  readonly one: Opening
  readonly ids: readonly HostId[]
}[] => {
  const ids = { all: idsOf(cluster), servers: idsOf(cluster, 'server'), agents: idsOf(cluster, 'agent') }
  const guarded = cluster.settled.firewall?.hosts ?? {}
  return [
    ...byRole(cluster).map(([on, one]) => ({ on, host: null, one, ids: ids[on] })),
    ...idsOf(cluster).flatMap((id) => {
      const host = world.hosts.get(id)?.name ?? id
      const own = guarded[id]
      return own === undefined
        ? []
        : hostOpenings(own, host).map((one) => ({ on: 'one' as const, host, one, ids: [id] }))
    }),
  ]
}

/**
 * Counts the network check paths to these hosts on which the ports were reached. Omitted if none was tested.
 */
const measuredOf = (
  paths: readonly NetworkPath[],
  { from, proto, ports, why }: Opening,
  hosts: ReadonlySet<string>,
): Pick<Shown, 'measured'> => {
  if (from !== 'nodes' && from !== 'servers') return {}
  const results = paths
    .filter(({ to }) => hosts.has(to))
    .flatMap((path) => {
      const own = path.ports.filter((one) => one.proto === proto && ports.includes(one.port))
      if (own.length > 0) return [own.every(({ state }) => state === 'open' || state === 'reached')]
      return why.code === 'port.overlay' && path.overlay !== null ? [path.overlay.pathMtu > 0] : []
    })
  return results.length === 0
    ? {}
    : { measured: { tried: results.length, reached: results.filter(Boolean).length } }
}

const hasOutside = ({ spec, settled }: ClusterRow): boolean =>
  spec.network.external !== undefined ||
  Object.values(settled.firewall?.hosts ?? {}).some(({ outside }) => outside !== undefined)

/**
 * Builds the view of a cluster's open ports, with their allowed sources and purposes. With `from`, lists only
 * the ports open to that address.
 */
export const showPorts = (world: World, cluster: ClusterRow, from?: string): PortsShown => {
  const { spec } = cluster
  const closed = spec.firewall !== undefined
  const is = from === undefined ? SOURCES : whoIs(cluster, from)
  const checked = world.networkChecks.get(cluster.name)
  const paths = checked?.paths ?? []
  return {
    cluster: spec.cluster,
    ...(checked === undefined ? {} : { measuredAt: checked.at }),
    closed,
    admins: spec.firewall?.admins ?? [],
    outside: closed && hasOutside(cluster),
    asked: from === undefined ? null : { address: from, is: [...is] },
    openings: openingsIn(world, cluster)
      .filter(({ one }) => is.includes(one.from))
      .map(({ on, host, one, ids }) => ({
        on,
        host,
        proto: one.proto,
        ports: [...one.ports],
        from: one.from,
        for: render(one.why),
        hosts: ids.length,
        inForce: closed ? ids.filter((id) => isInForce(world, cluster, id)).length : null,
        ...measuredOf(paths, one, new Set(ids.map((id) => nameOf(world, id)))),
      })),
  }
}
