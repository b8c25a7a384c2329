import {
  canonicalAddress,
  cidrContains,
  FIREWALL_SOURCES,
  type FirewallFact,
  firewallOf,
  type FirewallSource,
  formatMessage,
  type HostId,
  type HostResponse,
  type NetworkPath,
  parseCidr,
  type PortsResponse,
  type Role,
} from '@drover/protocol'
import type { RouteResponse } from '@drover/protocol/routes'
import { hostPortOpenings, type PortOpening, portOpeningsOf } from '../../core/planner/firewall/ports.ts'
import { desiredFirewall, firewallMembersOf } from '../../core/planner/firewall/ruleset.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { plannerFactsOf } from '../../fleet/state/planner-view.ts'
import { clusterOfHost } from '../../fleet/state/queries.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { networkChecksOf } from '../../hosts/queries/network-checks.ts'

type OpeningResponse = PortsResponse['openings'][number]

const idsOf = ({ resolved }: ClusterRow, role?: Role): readonly HostId[] =>
  (Object.keys(resolved.roles) as HostId[]).filter((id) => role === undefined || resolved.roles[id] === role)

/** Returns true if a host's active firewall rules are exactly those derived from the spec and members. */
const isInForce = (state: FleetState, cluster: ClusterRow, id: HostId): boolean => {
  const host = state.hosts.get(id)
  const active = host === undefined ? null : plannerFactsOf(host).own.firewall.active
  return active !== null && active.rules === desiredFirewall(cluster, id)?.rules
}

/** Builds the view of a host's desired firewall rules, and whether they are in force. */
export const firewallRulesView = (state: FleetState, { id, facts }: HostRow): RouteResponse<'host.rules'> => {
  const cluster = clusterOfHost(state, id)
  return {
    ruleset: (cluster && desiredFirewall(cluster, id)?.ruleset) ?? null,
    inForce: cluster !== null && isInForce(state, cluster, id),
    seenAt: facts?.seenAt ?? null,
  }
}

const openingKey = ({ from, proto, ports, why }: PortOpening): string =>
  JSON.stringify([from, proto, ports, why])

type OfRole = Exclude<OpeningResponse['on'], 'one'>

/**
 * Groups the firewall's open ports by k3s role. A port that is open on both servers and agents is listed
 * once, under `all`.
 */
const byRole = (cluster: ClusterRow): readonly (readonly [OfRole, PortOpening])[] => {
  const servers = portOpeningsOf(cluster.spec, 'server')
  const agents = idsOf(cluster, 'agent').length > 0 ? portOpeningsOf(cluster.spec, 'agent') : servers
  const isIn = (all: readonly PortOpening[], one: PortOpening): boolean =>
    all.map(openingKey).includes(openingKey(one))
  return [
    ...servers.map((one) => [isIn(agents, one) ? 'all' : 'servers', one] as const),
    ...agents.filter((one) => !isIn(servers, one)).map((one) => ['agents', one] as const),
  ]
}

const sourcesMatching = ({ spec, resolved }: ClusterRow, address: string): readonly FirewallSource[] => {
  const { list } = firewallMembersOf(resolved)
  const wanted = canonicalAddress(address)
  const is: Readonly<Record<FirewallSource, boolean>> = {
    anyone: true,
    admins: (firewallOf(spec)?.admins ?? []).some((text) => {
      const cidr = parseCidr(text)
      return cidr !== null && cidrContains(cidr, address)
    }),
    nodes: list.nodes.includes(wanted),
    servers: list.servers.includes(wanted),
  }
  return FIREWALL_SOURCES.filter((source) => is[source])
}

/**
 * Lists the ports that are open for whole roles, then those for single hosts, each with the hosts it applies
 * to.
 */
const openingsIn = (
  state: FleetState,
  cluster: ClusterRow,
): readonly {
  readonly on: OpeningResponse['on']
  readonly host: string | null
  readonly one: PortOpening
  readonly ids: readonly HostId[]
}[] => {
  const ids = { all: idsOf(cluster), servers: idsOf(cluster, 'server'), agents: idsOf(cluster, 'agent') }
  const guarded = cluster.resolved.firewall?.hosts ?? {}
  return [
    ...byRole(cluster).map(([on, one]) => ({ on, host: null, one, ids: ids[on] })),
    ...idsOf(cluster).flatMap((id) => {
      const host = state.hosts.get(id)?.name ?? id
      const own = guarded[id]
      return own === undefined
        ? []
        : hostPortOpenings(own, host).map((one) => ({ on: 'one' as const, host, one, ids: [id] }))
    }),
  ]
}

/**
 * Counts the connections to these ports and hosts that the last network check tried, and those that
 * succeeded. Omits `measured` if none was tried.
 */
const measuredOf = (
  paths: readonly NetworkPath[],
  { from, proto, ports, isPodNetwork }: PortOpening,
  hosts: ReadonlySet<string>,
): Pick<OpeningResponse, 'measured'> => {
  if (from !== 'nodes' && from !== 'servers') return {}
  const results = paths
    .filter(({ to }) => hosts.has(to))
    .flatMap((path) => {
      const own = path.ports.filter((one) => one.proto === proto && ports.includes(one.port))
      if (own.length > 0) return [own.every(({ state }) => state === 'open' || state === 'reached')]
      return isPodNetwork === true && path.overlay !== null ? [path.overlay.pathMtu > 0] : []
    })
  return results.length === 0
    ? {}
    : { measured: { tried: results.length, reached: results.filter(Boolean).length } }
}

const hasOutside = ({ spec, resolved }: ClusterRow): boolean =>
  spec.network.external !== undefined ||
  Object.values(resolved.firewall?.hosts ?? {}).some(({ outside }) => outside !== undefined)

/**
 * Builds the view of a cluster's open ports, with their allowed sources and purposes. With `from`, lists only
 * the ports open to that address.
 */
export const portsView = (state: FleetState, cluster: ClusterRow, from?: string): PortsResponse => {
  const { spec } = cluster
  const closed = firewallOf(spec) !== undefined
  const is = from === undefined ? FIREWALL_SOURCES : sourcesMatching(cluster, from)
  const checked = networkChecksOf(state).get(cluster.name)
  const paths = checked?.paths ?? []
  return {
    cluster: spec.cluster,
    ...(checked === undefined ? {} : { measuredAt: checked.at }),
    closed,
    admins: firewallOf(spec)?.admins ?? [],
    outside: closed && hasOutside(cluster),
    asked: from === undefined ? null : { address: from, is: [...is] },
    openings: openingsIn(state, cluster)
      .filter(({ one }) => is.includes(one.from))
      .map(({ on, host, one, ids }) => ({
        on,
        host,
        proto: one.proto,
        ports: [...one.ports],
        from: one.from,
        for: formatMessage(one.why),
        hosts: ids.length,
        inForce: closed ? ids.filter((id) => isInForce(state, cluster, id)).length : null,
        ...measuredOf(paths, one, new Set(ids.map((id) => hostNameOf(state, id)))),
      })),
  }
}

/** Converts the firewall state that a host reported to its API response. */
export const firewallView = (fact: FirewallFact): NonNullable<HostResponse['firewall']> => ({
  state: stateOf(fact),
  rules: (fact.staged ?? fact.active)?.rules ?? null,
  inCharge: fact.inCharge,
  unread: fact.unread?.why ?? null,
  repairs: fact.repairs,
})

const stateOf = ({
  active,
  staged,
  unread,
}: FirewallFact): NonNullable<HostResponse['firewall']>['state'] => {
  if (unread !== null) return 'unknown'
  if (staged !== null) return 'on trial'
  return active === null ? 'none' : 'on'
}
