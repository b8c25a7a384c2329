import { etcdArgs, etcdQuotaMb, type HostId, K3S, type K3sConfig, type PlanInput } from '@drover/protocol'
import { optionsFor } from '../../spec/options.ts'
import { apiUrl } from '../servers/api-url.ts'
import { dataOf } from '../servers/datastore.ts'
import { registrarOf, sharedDoorOf } from '../servers/registrar.ts'
import { nodeWordsOf } from './node-words.ts'

/** What a new Node registers with; later changes are made by `node.label`. */
const nodeKeys = (input: PlanInput, id: HostId): K3sConfig => {
  const { labels, taints } = nodeWordsOf(input, id)
  return {
    ...(labels.length > 0 ? { 'node-label': [...labels] } : {}),
    ...(taints.length > 0 ? { 'node-taint': [...taints] } : {}),
  }
}

/** The URL that a host joins by; null for a seed beside which nobody votes yet. */
export const joinUrl = (input: PlanInput, id: HostId): string | null => {
  const { node, apiEndpoint } = input.settled
  const registrar = registrarOf(input, id)
  return registrar === null ? null : apiUrl(sharedDoorOf(input, id) ?? node[registrar]?.ip ?? apiEndpoint)
}

/** By which server a host finds its cluster; the seed makes it as long as there is none. */
const clusterKey = (input: PlanInput, id: HostId): K3sConfig => {
  const url = joinUrl(input, id)
  return url === null ? { 'cluster-init': true } : { server: url }
}

/** Whose settings: `asMoved`, as they are once its data have gone from SQLite to etcd. */
type Of = { readonly id: HostId; readonly asMoved: boolean }

/**
 * The seed alone makes an etcd cluster, every other server joins it; k3s's own snapshots are off, and all
 * members have one timing. Once another server votes the seed is like any other: k3s ignores how it began
 * while it has data, and joins where that was lost.
 */
const etcdKeys = (input: PlanInput, { id, asMoved }: Of): K3sConfig => {
  const { etcd, seed } = input.settled
  if (etcd === undefined) return {}
  // A boot with these would have k3s move its data without a copy: they are written by the step that moves
  // it.
  if (id === seed && !asMoved && dataOf(input.view, seed) === 'sqlite') return {}
  return {
    ...clusterKey(input, id),
    'etcd-disable-snapshots': true,
    'etcd-arg': etcdArgs(etcd, etcdQuotaMb(input.spec)),
  }
}

/** The names and addresses of which the certificate of a server's API speaks. */
const sansOf = ({ spec, settled }: PlanInput, id: HostId, ip: string): string[] => {
  const { apiEndpoint = ip, vip, tlsSans } = spec
  const outer = settled.external?.[id]?.ip
  return [
    ...new Set([
      apiEndpoint,
      ip,
      ...(vip === undefined ? [] : [vip.address]),
      ...(outer === undefined ? [] : [outer]),
      ...tlsSans,
    ]),
  ]
}

const serverKeys = (input: PlanInput, of: Of, ip: string): K3sConfig => {
  const { spec } = input
  return {
    ...etcdKeys(input, of),
    'advertise-address': ip,
    'tls-san': sansOf(input, of.id, ip),
    'token-file': K3S.serverToken,
    'agent-token-file': K3S.agentToken,
    'cluster-cidr': spec.network.pods,
    'service-cidr': spec.network.services,
    'write-kubeconfig-mode': '0600',
  }
}

const agentKeys = (input: PlanInput, id: HostId): K3sConfig => ({
  ...clusterKey(input, id),
  'token-file': K3S.agentToken,
})

/** kube-proxy looks so often whether its rules were flushed; every 30 s unless it is told. */
const SYNC = 'iptables-sync-period='

const proxyKeys = ({ settled }: PlanInput, id: HostId, options: K3sConfig): K3sConfig => {
  const given = [options['kube-proxy-arg'] ?? []].flat().map(String)
  return settled.firewall?.hosts[id]?.isFlushed === true && !given.some((arg) => arg.includes(SYNC))
    ? { 'kube-proxy-arg': [...given, `${SYNC}3s`] }
    : {}
}

/** The settings of the seed once its data have gone from SQLite to etcd. */
export const movedConfig = (input: PlanInput): K3sConfig =>
  configOf(input, { id: input.settled.seed, asMoved: true })

/**
 * Exactly what Drover's drop-in of one host says: node name, addresses, tokens by file name, ranges, labels,
 * taints and the spec's options for the role; where the datastore is etcd also how its member comes to be,
 * but not while the seed's data are still to be moved there.
 */
export const hostConfig = (input: PlanInput, id: HostId): K3sConfig => configOf(input, { id, asMoved: false })

const configOf = (input: PlanInput, of: Of): K3sConfig => {
  const { id } = of
  const role = input.settled.roles[id] ?? 'agent'
  const node = input.settled.node[id]
  const ip = node?.ip ?? ''
  const options = optionsFor(input.spec, role)
  return {
    ...options,
    ...proxyKeys(input, id, options),
    ...nodeKeys(input, id),
    ...(role === 'server' ? serverKeys(input, of, ip) : agentKeys(input, id)),
    'node-name': input.view.hosts[id]?.name ?? id,
    'node-ip': ip,
    'flannel-iface': node?.iface ?? '',
  }
}
