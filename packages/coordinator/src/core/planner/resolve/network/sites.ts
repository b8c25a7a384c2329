// Behind 1:1 NAT, a host's external address is on none of its interfaces. Agents at another site reach the
// servers only there. Drover can't try a path before k3s listens, so it goes by the hosts' routes.
import { type HostId, type HostView, isInAny, type ResolvedConfig } from '@drover/protocol'
import { addressesIn, cidrsIn, hostSettingsOf, k3sOptionsFor } from '@drover/protocol/spec'
import { isPublicAddress } from '@drover/protocol/summary'
import { k3sToAdoptOn } from '../../adoption/resolve-adoption.ts'
import { apiUrl } from '../../../api-url.ts'
import type { ResolveInput } from '../../cluster-state/resolve-input.ts'
import type { ResolvedNode } from './choose-node.ts'
import { hasRouteTo } from '../../addresses/choose-address.ts'

type Cluster = Pick<ResolvedConfig, 'roles' | 'node' | 'seed' | 'adopts'>

/** A member with the `node-external-ip` that the spec gives it, wherever it is written. */
export type Site = {
  readonly id: HostId
  readonly host: HostView
  readonly node: ResolvedNode
  readonly isServer: boolean
  readonly externalIps: readonly string[]
}

export const sitesOf = ({ spec, view }: ResolveInput, { roles, node: nodes }: Cluster): readonly Site[] =>
  Object.entries(roles).flatMap(([key, role]) => {
    const id = key as HostId
    const host = view.hosts[id]
    const node = nodes[id]
    if (host === undefined || node === undefined) return []
    const externalIps = addressesIn(k3sOptionsFor(spec, role, host.name)['node-external-ip'])
    return [{ id, host, node, isServer: role === 'server', externalIps }]
  })

export const isBehindNat = ({ node, externalIps }: Site): boolean =>
  externalIps.some((ip) => ip !== node.ip && ip !== node.secondIp)

const isOnVpn = ({ host, node }: Site): boolean =>
  host.measured?.value.vpns?.some(({ iface }) => iface === node.iface) === true

/** True if nothing suggests that `from` reaches the node address of `to`. */
export const isApart = ({ spec }: ResolveInput, from: Site, to: Site): boolean => {
  const network = cidrsIn(spec.network.node)
  return !(
    isPublicAddress(to.node.ip) ||
    hasRouteTo(from.host, to.node.ip) ||
    (isOnVpn(from) && isOnVpn(to)) ||
    [from, to].every(
      ({ host, node: { iface } }) =>
        iface === spec.network.node && iface !== host.measured?.value.defaultInterface,
    ) ||
    (isInAny(network, from.node.ip) && isInAny(network, to.node.ip))
  )
}

/** Private networks are often routed, so another subnet alone doesn't mean another site. */
const isAtAnotherSite = (input: ResolveInput, agent: Site, server: Site): boolean =>
  isApart(input, agent, server) &&
  (isBehindNat(server) || isBehindNat(agent) || isPublicAddress(input.spec.apiEndpoint ?? ''))

/**
 * Returns the previous addresses of an agent that has joined, which proves that its path to the servers
 * works. The proof no longer holds once the servers have been replaced.
 */
const provenNodeOf = (
  { previous }: ResolveInput,
  { roles }: Cluster,
  { id, host }: Site,
): ResolvedNode | undefined =>
  previous !== null && host.own.k3s?.wasActive === true && roles[previous.seed] !== undefined
    ? previous.node[id]
    : undefined

const remoteAgentsOf = (input: ResolveInput, cluster: Cluster, sites: readonly Site[]): readonly Site[] => {
  const servers = sites.filter(({ isServer }) => isServer)
  const first = servers.find(({ id }) => id === cluster.seed)
  if (first === undefined) return []
  const externalUrls = servers.filter(isBehindNat).flatMap(({ externalIps }) => externalIps.map(apiUrl))
  const isRemote = (agent: Site): boolean => {
    const adopted = k3sToAdoptOn(input, cluster.adopts, agent.id)
    if (adopted !== undefined) return externalUrls.includes(String(adopted.flags['server']))
    const proven = provenNodeOf(input, cluster, agent)
    if (proven === undefined) return isAtAnotherSite(input, agent, first)
    return proven.remote === true && (externalUrls.length > 0 || isAtAnotherSite(input, agent, first))
  }
  return sites.filter((site) => !site.isServer && isRemote(site))
}

/**
 * True if Drover treats a host's `node-external-ip` as that host's external address. Before 0.7.0, setting
 * the option outside `nodes` had no such effect. It still has none for a host that has already run that way
 * (so an unchanged spec restarts nothing), or for an address that several hosts share.
 */
const hasOwnExternalIps = ({ spec, previous }: ResolveInput, site: Site, all: readonly Site[]): boolean => {
  if (hostSettingsOf(spec, site.host.name).options?.['node-external-ip'] !== undefined) return true
  const before = previous?.node[site.id]
  return (
    (before === undefined || before.externalIps !== undefined) &&
    all.every((other) => other === site || other.externalIps[0] !== site.externalIps[0])
  )
}

/** Adds the hosts' external addresses, and marks the agents that must use the servers' external addresses. */
export const withSites = (input: ResolveInput, cluster: Cluster): ResolvedConfig['node'] => {
  const sites = sitesOf(input, cluster)
  const remote = new Set(remoteAgentsOf(input, cluster, sites))
  const changed = sites.map((site) => {
    const { id, node, externalIps } = site
    const isUsed = externalIps.length > 0 && (remote.size > 0 || hasOwnExternalIps(input, site, sites))
    return [
      id,
      { ...node, ...(isUsed ? { externalIps } : {}), ...(remote.has(site) ? { remote: true } : {}) },
    ] as const
  })
  return { ...cluster.node, ...Object.fromEntries(changed) }
}

/** True if agents at other sites know the first server by an external address that it no longer has. */
export const hasExternalAddressMoved = (
  { previous }: ResolveInput,
  { node, seed }: Pick<Cluster, 'node' | 'seed'>,
): boolean => {
  const before = previous?.node[seed]?.externalIps ?? []
  return (
    before.some((ip) => node[seed]?.externalIps?.includes(ip) !== true) &&
    Object.values(node).some(({ remote }) => remote === true)
  )
}
