import type { Cluster } from '@drover/protocol'
import { isEndpoint } from '@drover/protocol/say'

type Member = Cluster['members'][number]

/** True where the server itself says that its k3s runs and its etcd member is healthy. */
const isAnswering = ({ etcd }: Cluster, { host, role, online, k3s }: Member): boolean =>
  role === 'server' &&
  online &&
  k3s === 'active' &&
  etcd?.members.find((member) => member.host === host)?.healthy !== false

/** Silent is not down: k3s still runs there as long as the other servers see its Node Ready. */
const isDown = (cluster: Cluster, member: Member): boolean =>
  member.online ? !isAnswering(cluster, member) : member.node !== 'ready'

/** The server that kubeconfigs point to, where its API is down although that of the cluster is up. */
export const lostEndpoint = (cluster: Cluster): Member | null =>
  cluster.api === 'up'
    ? (cluster.members.find((member) => isEndpoint(cluster, member) && isDown(cluster, member)) ?? null)
    : null

/** What to do where no server has the shared address, and where several have it, by what keeps it. */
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

/** How to get a kubeconfig for a server that answers; nothing where none is known to. */
const insteadOf = (cluster: Cluster): string => {
  const other = cluster.members.find((member) => isAnswering(cluster, member))
  return other === undefined
    ? ''
    : `. For a kubeconfig that works: drover kubeconfig ${cluster.name} --server ${other.host}`
}

/** What is wrong where not just one server has the address that they share, and what to do. */
const sharedFault = (cluster: Cluster): string | null => {
  const { vip, api, spec } = cluster
  if (vip === undefined || api !== 'up' || vip.hosts.length === 1) return null
  const remedy = REMEDIES[spec?.vip?.by ?? 'keepalived']
  return vip.hosts.length > 1
    ? `${vip.hosts.join(' and ')} all have ${vip.address}, which only one server may have; ${remedy.several}`
    : `No server has ${vip.address}, which kubeconfigs point to; ${remedy.none}${insteadOf(cluster)}`
}

/**
 * How the API of a cluster is and by which address it answers; in a second line what is wrong with the one
 * that kubeconfigs have, and how to get others.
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
