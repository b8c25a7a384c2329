import { type ClusterSpec, type HostId, PATH_PROBE_LIMITS, type Role, type Message } from '@drover/protocol'
import { clusterPorts } from '../planner/firewall/cluster-ports.ts'

/** A host that takes part in a network probe. */
export type ProbeEndpoint = {
  readonly id: HostId
  readonly name: string
  readonly role: Role
  readonly ip: string
  readonly iface: string
}

/** A port that k3s needs, with its purpose. */
export type RequiredPort = { readonly proto: 'tcp' | 'udp'; readonly port: number; readonly why: Message }

/** Returns the ports that a host with role `from` must reach on a host with role `to`. */
export const requiredPortsBetween = (spec: ClusterSpec, from: Role, to: Role): readonly RequiredPort[] =>
  clusterPorts(spec, to)
    .filter((opening) => opening.from === 'nodes' || from === 'server')
    .flatMap(({ proto, ports, why }) => ports.map((port) => ({ proto, port: Number(port), why })))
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
  const [servers, agents] = [others.filter(isServer), others.filter((one) => !isServer(one))]
  if (all[at]?.role !== 'server') return [...servers, ...agents.slice(0, SAMPLED_AGENT_PEERS)]
  const every = Math.ceil(agents.length / (PATH_PROBE_LIMITS.peers - servers.length))
  return [...servers, ...agents.filter((_, index) => index % every === at % every)]
}

const isServer = ({ role }: ProbeEndpoint): boolean => role === 'server'
