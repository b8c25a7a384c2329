import { pluralize } from '../messages/format-text.ts'
import type { ClusterResponse } from '../resources/cluster.ts'
import type { EtcdResponse } from '../resources/etcd.ts'

type Member = ClusterResponse['members'][number]

const urlPart = (ip: string): string => `//${ip.includes(':') ? `[${ip}]` : ip}:`

/** Returns true if kubeconfigs point to this host's address. */
export const isApiEndpoint = (
  { apiEndpoint }: Pick<ClusterResponse, 'apiEndpoint'>,
  { ip }: Member,
): boolean => ip !== '' && apiEndpoint?.includes(urlPart(ip)) === true

const describeRemainingTolerance = (spare: number): string =>
  spare <= 0
    ? 'but one more server failure would stop them'
    : `and the cluster would tolerate ${pluralize(spare, 'more failure')}`

/**
 * Describes the loss of a server that isn't in etcd's member list. The server is known to have no member only
 * if etcd listed its members and every member maps to a host.
 */
const describeUnlistedServer = ({ members }: EtcdResponse): string =>
  members.length > 0 && members.every(({ host, peer }) => host !== null && peer !== null)
    ? 'it has no etcd member, so etcd would lose no data'
    : "it reports no etcd member now, but may still hold a copy of the cluster's data"

const describeQuorumImpact = (etcd: EtcdResponse, host: string): string => {
  const { voters, healthy, quorum } = etcd
  const own = etcd.members.find((member) => member.host === host)
  if (own === undefined) return describeUnlistedServer(etcd)
  if (own.member === 'learner') return "its etcd member isn't a voter yet: etcd would lose only that copy"
  if (etcd.unknown) return 'the effect would be unknown, because too few servers have reported recently'
  const left = own.healthy === true ? healthy - 1 : healthy
  const sum = `${String(left)} of ${String(voters)} voters would be left, and ${String(quorum)} must agree`
  return left < quorum
    ? `${sum}: the cluster couldn't accept writes, and its API would stop`
    : `${sum}: writes would continue, ${describeRemainingTolerance(left - quorum)}`
}

/**
 * Describes the impact on kubeconfigs that don't point to a server directly. A virtual IP moves to another
 * server, but Drover can't know how other endpoints behave.
 */
const describeExternalEndpointImpact = (cluster: ClusterResponse, { host }: Member): string => {
  const { apiEndpoint, vip, members } = cluster
  const name = /^https:\/\/(.+):\d+$/.exec(apiEndpoint ?? '')?.[1] ?? ''
  if (name === '' || members.some((member) => isApiEndpoint(cluster, member))) return ''
  if (name === vip?.address)
    return vip.hosts.includes(host)
      ? `; ${name}, which kubeconfigs point to, would move to another server within seconds`
      : ''
  return `; kubeconfigs point to ${name}, and work as long as that leads to another server`
}

const describeEndpointImpact = (cluster: ClusterResponse, member: Member): string => {
  if (!isApiEndpoint(cluster, member)) return describeExternalEndpointImpact(cluster, member)
  const { healthy = 0, quorum = 1 } = cluster.etcd ?? {}
  const isCounted = cluster.etcd?.members.some((one) => one.host === member.host && one.healthy === true)
  return healthy - Number(isCounted) < quorum
    ? ''
    : `; the quick start's kubeconfig would switch to another server, but a plain one would stop working (get one that fails over with drover kubeconfig ${cluster.name} --failover)`
}

const describeServerFailure = (cluster: ClusterResponse, member: Member): string =>
  cluster.etcd === null
    ? "the API and all data would be unavailable until it's back or restored from a snapshot: no other server has a copy; pods on agents would keep running"
    : `${describeQuorumImpact(cluster.etcd, member.host)}${describeEndpointImpact(cluster, member)}`

/** Describes what would happen to the etcd quorum and the API endpoint if a host failed now. */
export const describeControlPlaneImpact = (cluster: ClusterResponse, member: Member): string =>
  member.role === 'agent' ? 'the control plane would keep running' : describeServerFailure(cluster, member)

/**
 * Like `describeControlPlaneImpact`, but also says what happens to a k3s agent's pods. Use it where the
 * host's workloads aren't listed.
 */
export const describeFailureImpact = (cluster: ClusterResponse, member: Member): string =>
  `${describeControlPlaneImpact(cluster, member)}${member.role === 'agent' ? '; its pods would start elsewhere, unless they need a volume on it' : ''}`
