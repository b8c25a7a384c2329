import type { ClusterResponse } from '@drover/protocol'
import { isApiEndpoint } from '@drover/protocol/summary'

type Member = ClusterResponse['members'][number]

/** Returns true if the server is online and reports a running k3s and a healthy etcd member. */
const isServing = ({ etcd }: ClusterResponse, { host, role, online, k3s }: Member): boolean =>
  role === 'server' &&
  online &&
  k3s === 'active' &&
  etcd?.members.find((member) => member.host === host)?.healthy !== false

/**
 * An unreachable host isn't necessarily down: its k3s counts as running while the other servers see its Node
 * as Ready.
 */
const isDown = (cluster: ClusterResponse, member: Member): boolean =>
  member.online ? !isServing(cluster, member) : member.node !== 'ready'

/**
 * Returns the server that kubeconfigs point to if it is down while the cluster's API is up, and null
 * otherwise.
 */
export const findDownEndpointServer = (cluster: ClusterResponse): Member | null =>
  cluster.api === 'up'
    ? (cluster.members.find((member) => isApiEndpoint(cluster, member) && isDown(cluster, member)) ?? null)
    : null

/** Remedies for a virtual IP that no server or several servers hold, per VIP provider. */
const VIP_REMEDIES = {
  'kube-vip': {
    none: 'kubectl logs -n kube-system daemonset/kube-vip shows why',
    several: 'kubectl rollout restart -n kube-system daemonset/kube-vip starts a new leader election',
  },
  keepalived: {
    none: 'journalctl -u drover-vip on a server shows why',
    several: "they can't reach each other: allow VRRP (IP protocol 112) between the servers",
  },
} as const

/**
 * Explains how to get a kubeconfig for a working server. Returns an empty string if no server is known to
 * work.
 */
const kubeconfigHint = (cluster: ClusterResponse): string => {
  const other = cluster.members.find((member) => isServing(cluster, member))
  return other === undefined
    ? ''
    : `. For a kubeconfig that works: drover kubeconfig ${cluster.name} --server ${other.host}`
}

/** Describes the problem and its remedy if the virtual IP isn't held by exactly one server. */
const vipProblem = (cluster: ClusterResponse): string | null => {
  const { vip, api, spec } = cluster
  if (vip === undefined || api !== 'up' || vip.hosts.length === 1) return null
  const remedy = VIP_REMEDIES[spec?.vip?.by ?? 'keepalived']
  return vip.hosts.length > 1
    ? `${vip.hosts.join(' and ')} all have ${vip.address}, which only one server may have; ${remedy.several}`
    : `No server has ${vip.address}, which kubeconfigs point to; ${remedy.none}${kubeconfigHint(cluster)}`
}

/**
 * Renders the API's state and a working address. If the address in kubeconfigs doesn't work, a second line
 * shows why and how to get a new kubeconfig, unless the user's own has failover.
 */
export const apiEndpointLines = (
  cluster: ClusterResponse,
  hasFailover = false,
): readonly [string, ...string[]] => {
  const downServer = findDownEndpointServer(cluster)
  const endpoint = cluster.apiEndpoint ?? ''
  const fault = vipProblem(cluster)
  if (fault !== null) return [`API ${cluster.api}   ${endpoint}`, fault]
  const on =
    cluster.vip?.hosts.length === 1 ? ` (${cluster.vip.address} is on ${cluster.vip.hosts.join()})` : ''
  if (downServer === null) return [`API ${cluster.api}   ${endpoint}${on}`]
  const other = cluster.members.find((member) => isServing(cluster, member))
  const downText = `${endpoint}, which kubeconfigs point to, isn't responding: ${downServer.host} is down`
  if (other === undefined) return [`API ${cluster.api}`, downText]
  return [
    `API ${cluster.api}   ${endpoint.replace(downServer.ip, other.ip)}`,
    `${downText}${hasFailover ? '. Yours fails over to the other servers' : kubeconfigHint(cluster)}`,
  ]
}
