import {
  createMessage,
  type Finding,
  formatNameList,
  type Message,
  type ResolvedConfig,
} from '@drover/protocol'
import { k3sOptionsFor, podNetworkOf } from '@drover/protocol/spec'
import { isPublicAddress } from '@drover/protocol/summary'
import { advertisedAddressOf } from '../../cluster-state/addresses.ts'
import { finding } from '../../finding.ts'
import type { ResolveInput } from '../../cluster-state/resolve-input.ts'
import { rttUsOf } from '../server-latency.ts'
import { hasOwnAddressSettings } from './choose-node.ts'
import { isApart, isBehindNat, type Site, sitesOf } from './sites.ts'
import { idsOf } from '../../cluster-state/names.ts'

const namesOf = (sites: readonly Site[]): string => formatNameList(sites.map(({ host }) => host.name))

const warning = (message: Message, on: readonly Site[]): Finding => finding('asks', message, idsOf(on))

/** True for a host that joins, or that has a new address. */
const isNew = ({ previous }: ResolveInput, { adopts }: ResolvedConfig, { id, node }: Site): boolean =>
  previous?.node[id]?.ip !== node.ip && adopts?.includes(id) !== true

const checkSharedAddresses = (sites: readonly Site[]): readonly Finding[] => {
  const claims = sites.flatMap((site) => [...new Set(site.externalIps)].map((ip) => ({ ip, site })))
  return [...Map.groupBy(claims, ({ ip }) => ip)].flatMap(([ip, same]) => {
    const hosts = same.map(({ site }) => site)
    return hosts.length < 2
      ? []
      : [warning(createMessage('finding.external-shared', { hosts: namesOf(hosts), ip }), hosts)]
  })
}

/**
 * Reports servers that can't reach the first server's node address, because etcd's members use only node
 * addresses. A measured round trip proves that a router connects two servers.
 */
const checkServersShareNetwork = (
  input: ResolveInput,
  first: Site,
  joining: readonly Site[],
): readonly Finding[] =>
  joining
    .filter((server) => isBehindNat(first) || isBehindNat(server))
    .filter((server) => isApart(input, server, first) || isApart(input, first, server))
    .filter(({ id }) => id !== first.id && rttUsOf(input.view, [first.id, id]) === null)
    .map(({ id, host, node }) => {
      const args = { host: host.name, ip: node.ip, other: first.host.name, otherIp: first.node.ip }
      return finding('fatal', createMessage('finding.servers-apart', args), [id])
    })

/** After it has joined, an agent connects to the address that each server advertises. */
const checkAdvertised = (
  input: ResolveInput,
  resolved: ResolvedConfig,
  sites: readonly Site[],
): readonly Finding[] => {
  const agents = namesOf(sites.filter(({ node }) => node.remote === true))
  return sites.flatMap((site) => {
    const { id, host, node, isServer, externalIps } = site
    const ip = advertisedAddressOf({ ...input, resolved }, id)
    if (!isServer || isPublicAddress(ip) || (ip !== node.ip && ip !== node.secondIp)) return []
    const code = externalIps.length === 0 ? 'finding.no-external' : 'finding.advertises-private'
    return [warning(createMessage(code, { host: host.name, ip, agents }), [site])]
  })
}

/** Many routers don't let a host reach the external addresses of its own network. */
const checkHairpin = (
  input: ResolveInput,
  resolved: ResolvedConfig,
  sites: readonly Site[],
): readonly Finding[] =>
  sites
    .filter(({ isServer }) => isServer)
    .flatMap(({ id, host, node: { ip, externalIps = [] } }) => {
      const external = advertisedAddressOf({ ...input, resolved }, id)
      const isKnown =
        input.previous?.node[id]?.externalIps?.includes(external) ?? resolved.adopts?.includes(id)
      return isKnown !== true && external !== ip && externalIps.includes(external)
        ? [
            finding('note', createMessage('finding.advertises-external', { host: host.name, external, ip }), [
              id,
            ]),
          ]
        : []
    })

const checkPodNetwork = ({ spec }: ResolveInput, sites: readonly Site[]): readonly Finding[] => {
  const { backend } = podNetworkOf(spec)
  if (backend === 'none') return []
  const remote = sites.filter(({ node }) => node.remote === true)
  if (k3sOptionsFor(spec, 'server')['flannel-external-ip'] !== true)
    return [warning(createMessage('finding.flannel-internal', { agents: namesOf(remote) }), remote)]
  const hidden = sites.filter(
    ({ node, externalIps }) => externalIps.length === 0 && !isPublicAddress(node.ip),
  )
  return [
    ...hidden.map((site) =>
      warning(createMessage('finding.flannel-no-external', { host: site.host.name }), [site]),
    ),
    ...(backend === 'wireguard-native'
      ? []
      : [warning(createMessage('finding.flannel-unencrypted', { backend }), remote)]),
  ]
}

/** Warns if the default route gives a new host a public address while the first server has a private one. */
const checkPublicAddresses = (
  { spec }: ResolveInput,
  first: Site,
  added: readonly Site[],
): readonly Finding[] =>
  spec.network.node !== undefined || isPublicAddress(first.node.ip)
    ? []
    : added
        .filter(({ node }) => isPublicAddress(node.ip) && node.remote !== true)
        .filter(({ host }) => !hasOwnAddressSettings(spec, host.name))
        .map((site) => {
          const { ip, iface } = site.node
          const args = {
            host: site.host.name,
            ip,
            iface,
            other: first.host.name,
            otherIp: first.node.ip,
            otherIface: first.node.iface,
          }
          return warning(createMessage('finding.public-address', args), [site])
        })

/** Checks that the hosts can reach each other at the addresses that they will use. */
export const checkSites = (input: ResolveInput, resolved: ResolvedConfig): readonly Finding[] => {
  const sites = sitesOf(input, resolved).filter(({ id }) => resolved.leaving?.includes(id) !== true)
  const first = sites.find(({ id }) => id === resolved.seed)
  if (first === undefined) return []
  const added = sites.filter((site) => isNew(input, resolved, site))
  const joining = sitesOf(input, resolved).filter(
    (site) =>
      resolved.roleChanges?.[site.id]?.role === 'server' || (site.isServer && isNew(input, resolved, site)),
  )
  return [
    ...checkSharedAddresses(sites),
    ...checkServersShareNetwork(input, first, joining),
    ...checkPublicAddresses(input, first, added),
    ...(sites.some(({ node }) => node.remote === true)
      ? [...checkAdvertised(input, resolved, sites), ...checkPodNetwork(input, sites)]
      : checkHairpin(input, resolved, sites)),
  ]
}
