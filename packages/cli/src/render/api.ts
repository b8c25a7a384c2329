import type { Cluster } from '@drover/protocol'
import { isEndpoint } from '@drover/protocol/say'

type Member = Cluster['members'][number]

/** Returns true if the server is online and reports a running k3s and a healthy etcd member. */
const isAnswering = ({ etcd }: Cluster, { host, role, online, k3s }: Member): boolean =>
  role === 'server' &&
  online &&
  k3s === 'active' &&
  etcd?.members.find((member) => member.host === host)?.healthy !== false

/**
 * An unreachable host isn't necessarily down: its k3s counts as running while the other servers see its Node
 * as Ready.
 */
const isDown = (cluster: Cluster, member: Member): boolean =>
  member.online ? !isAnswering(cluster, member) : member.node !== 'ready'

/**
 * Returns the server that kubeconfigs point to if it is down while the cluster's API is up, and null
 * otherwise.
 */
export const lostEndpoint = (cluster: Cluster): Member | null =>
  cluster.api === 'up'
    ? (cluster.members.find((member) => isEndpoint(cluster, member) && isDown(cluster, member)) ?? null)
    : null

/** Remedies for a virtual IP that no server or several servers hold, per VIP provider. */
const REMEDIES = {
  'kube-vip': {
    none: 'kubectl logs -n kube-system daemonset/kube-vip says why',
    several: 'kubectl rollout restart -n kube-system daemonset/kube-vip has them settle it anew',
  },
  keepalived: {
    none: 'journalctl -u drover-vip on a server says why',
    several: "they don't hear each other: let IP protocol 112 pass between the servers",
  },
} as const

/**
 * Explains how to get a kubeconfig for a working server. Returns an empty string if no server is known to
 * work.
 */
const insteadOf = (cluster: Cluster): string => {
  const other = cluster.members.find((member) => isAnswering(cluster, member))
  return other === undefined
    ? ''
    : `. For a kubeconfig that works: drover kubeconfig ${cluster.name} --server ${other.host}`
}

/** Describes the problem and its remedy if the virtual IP isn't held by exactly one server. */
const sharedFault = (cluster: Cluster): string | null => {
  const { vip, api, spec } = cluster
  if (vip === undefined || api !== 'up' || vip.hosts.length === 1) return null
  const remedy = REMEDIES[spec?.vip?.by ?? 'keepalived']
  return vip.hosts.length > 1
    ? `${vip.hosts.join(' and ')} all have ${vip.address}, which only one server may have; ${remedy.several}`
    : `No server has ${vip.address}, which kubeconfigs point to; ${remedy.none}${insteadOf(cluster)}`
}

/**
 * Renders the API's state and a working address. If the address in kubeconfigs doesn't work, a second line
 * says why and how to get a new kubeconfig.
 */
export const apiLines = (cluster: Cluster): readonly [string, ...string[]] => {
  const lost = lostEndpoint(cluster)
  const endpoint = cluster.apiEndpoint ?? ''
  const fault = sharedFault(cluster)
  if (fault !== null) return [`API ${cluster.api}   ${endpoint}`, fault]
  const on =
    cluster.vip?.hosts.length === 1 ? ` (${cluster.vip.address} is on ${cluster.vip.hosts.join()})` : ''
  if (lost === null) return [`API ${cluster.api}   ${endpoint}${on}`]
  const other = cluster.members.find((member) => isAnswering(cluster, member))
  const isDead = `${endpoint}, which kubeconfigs point to, isn't responding: ${lost.host} is down`
  if (other === undefined) return [`API ${cluster.api}`, isDead]
  return [
    `API ${cluster.api}   ${endpoint.replace(lost.ip, other.ip)}`,
    `${isDead}. For a kubeconfig that works: drover kubeconfig ${cluster.name} --server ${other.host}`,
  ]
}
