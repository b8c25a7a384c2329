import { type ClusterSpec, type HostId, PATH_PROBE_LIMITS, type Role, type Message } from '@drover/protocol'
import { ipFamiliesOf, WIREGUARD_PORTS } from '@drover/protocol/spec'
import { clusterPorts } from '../planner/firewall/ports.ts'

/** A host that takes part in a network probe. */
export type ProbeEndpoint = {
  readonly id: HostId
  readonly name: string
  readonly role: Role
  readonly ip: string
  readonly iface: string
  /** Set if `ip` is in a dual-stack cluster's second IP family. */
  readonly secondFamily?: 'IPv4' | 'IPv6'
  /** An agent that shares no node network with the others. */
  readonly remote?: true
  /**
   * The address at which hosts at other sites reach this host, if there are such hosts. Behind a NAT, the
   * address is on none of the host's interfaces, and `isLocal` is false.
   */
  readonly external?: { readonly ip: string; readonly isLocal: boolean }
}

const areApart = (one: ProbeEndpoint, other: ProbeEndpoint): boolean => (one.remote ?? other.remote) === true

/** Returns the address at which one host reaches another. */
export const targetAddressOf = (from: ProbeEndpoint, to: ProbeEndpoint): string =>
  (areApart(from, to) ? to.external?.ip : undefined) ?? to.ip

/** Returns the host's own address that its packets to another leave from. */
export const sourceAddressOf = (from: ProbeEndpoint, to: ProbeEndpoint): string =>
  areApart(from, to) && from.external?.isLocal === true ? from.external.ip : from.ip

/**
 * Returns the address that a host listens at. If the host also has an external address on one of its
 * interfaces, this is the wildcard address.
 */
export const listenAddressOf = ({ ip, external }: ProbeEndpoint): string => {
  if (external?.isLocal !== true) return ip
  return ip.includes(':') ? '::' : '0.0.0.0'
}

/** A port that k3s needs, with its purpose. */
export type RequiredPort = { readonly proto: 'tcp' | 'udp'; readonly port: number; readonly why: Message }

const otherFamilysPortOf = (
  spec: ClusterSpec,
  { secondFamily }: Pick<ProbeEndpoint, 'secondFamily'>,
): number => WIREGUARD_PORTS[ipFamiliesOf(spec)[secondFamily ? 1 : 0] === 6 ? 4 : 6]

/**
 * Returns the ports that a host with role `from` must reach on another. Only pod traffic uses the second IP
 * family.
 */
export const requiredPortsBetween = (
  spec: ClusterSpec,
  from: Role,
  to: Pick<ProbeEndpoint, 'role' | 'secondFamily'>,
): readonly RequiredPort[] =>
  clusterPorts(spec, to.role)
    .filter(({ isOptional, isPodNetwork = false }) => !isOptional && (isPodNetwork || !to.secondFamily))
    .filter((opening) => opening.from === 'nodes' || from === 'server')
    .flatMap(({ proto, ports, why }) => ports.map((port) => ({ proto, port: Number(port), why })))
    .filter(({ port }) => port !== otherFamilysPortOf(spec, to))
    .slice(0, PATH_PROBE_LIMITS.ports)

/** In a large cluster, each agent probes the servers and this many other agents. */
const SAMPLED_AGENT_PEERS = 4

/** True if the cluster is too large for every host to probe all the others. */
export const isProbeSampled = (all: readonly ProbeEndpoint[]): boolean =>
  all.length > PATH_PROBE_LIMITS.peers + 1

/**
 * Returns the hosts that the host at index `at` probes. Each host starts with the next one in the list, so
 * they don't all probe the same host at once. In a large cluster, every host probes all servers but only some
 * of the agents.
 */
export const probePeersOf = (all: readonly ProbeEndpoint[], at: number): readonly ProbeEndpoint[] => {
  const others = [...all.slice(at + 1), ...all.slice(0, at)]
  if (!isProbeSampled(all)) return others
  const servers = others.filter(isServer)
  const agents = others.filter((one) => !isServer(one))
  if (all[at]?.role !== 'server') return [...servers, ...agents.slice(0, SAMPLED_AGENT_PEERS)]
  const every = Math.ceil(agents.length / (PATH_PROBE_LIMITS.peers - servers.length))
  return [...servers, ...agents.filter((_, index) => index % every === at % every)]
}

const isServer = ({ role }: ProbeEndpoint): boolean => role === 'server'
