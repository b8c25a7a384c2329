import type { Cluster } from '../resources/cluster.ts'
import type { EtcdShown } from '../resources/etcd-shown.ts'

type Member = Cluster['members'][number]

const urlPart = (ip: string): string => `//${ip.includes(':') ? `[${ip}]` : ip}:`

/** True where kubeconfigs name the address of this host. */
export const isEndpoint = ({ apiEndpoint }: Pick<Cluster, 'apiEndpoint'>, { ip }: Member): boolean =>
  ip !== '' && apiEndpoint?.includes(urlPart(ip)) === true

/** How many more voters may be lost, in words. */
const moreText = (spare: number): string =>
  `${spare <= 0 ? "but the cluster couldn't lose another server" : `and the cluster could still lose ${String(spare)}`}`

const voteText = (etcd: EtcdShown, host: string): string => {
  const { voters, healthy, quorum } = etcd
  const own = etcd.members.find((member) => member.host === host)
  if (own === undefined) return 'it has no etcd member, so no data would be lost'
  if (own.member === 'learner') return "its etcd member isn't a voter yet: only that copy would be lost"
  const left = own.healthy === true ? healthy - 1 : healthy
  const sum = `${String(left)} of ${String(voters)} voters would be left, and ${String(quorum)} must agree`
  return left < quorum
    ? `${sum}: the cluster couldn't accept writes, and its API would stop`
    : `${sum}: writes would continue, ${moreText(left - quorum)}`
}

/** What becomes of kubeconfigs that name no server: a shared address moves, of others only their owner knows. */
const elsewhereText = (cluster: Cluster, { host }: Member): string => {
  const { apiEndpoint, vip, members } = cluster
  const name = /^https:\/\/(.+):\d+$/.exec(apiEndpoint ?? '')?.[1] ?? ''
  if (name === '' || members.some((member) => isEndpoint(cluster, member))) return ''
  if (name === vip?.address)
    return vip.hosts.includes(host)
      ? `; ${name}, which kubeconfigs point to, would move to another server within seconds`
      : ''
  return `; kubeconfigs point to ${name}, and work as long as that leads to another server`
}

const endpointText = (cluster: Cluster, member: Member): string => {
  if (!isEndpoint(cluster, member)) return elsewhereText(cluster, member)
  const other = cluster.members.find(
    ({ host, role, online }) => role === 'server' && host !== member.host && online,
  )
  const next =
    other === undefined
      ? ''
      : ` (get one that works with drover kubeconfig ${cluster.name} --server ${other.host})`
  return cluster.etcd === null ? '' : `; kubeconfigs point to it and would stop working${next}`
}

const serverText = (cluster: Cluster, member: Member): string =>
  cluster.etcd === null
    ? "the API and all data would be unavailable until it's back or restored from a snapshot: no other server has a copy; pods on agents would keep running"
    : `${voteText(cluster.etcd, member.host)}${endpointText(cluster, member)}`

const agentText =
  'the control plane would keep running; after a few minutes, Kubernetes would start its pods elsewhere'

/** What would happen if a host died now, by the members that vote and by the address that kubeconfigs name. */
export const ifItDied = (cluster: Cluster, member: Member): string =>
  member.role === 'agent' ? agentText : serverText(cluster, member)
