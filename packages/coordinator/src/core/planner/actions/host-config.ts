import { etcdArgs, etcdQuotaMb, type HostId, K3S, type K3sConfig, type PlanInput } from '@drover/protocol'
import { optionsFor } from '../../spec/options.ts'
import { apiUrl } from '../servers/api-url.ts'
import { dataOf } from '../servers/datastore.ts'
import { registrarOf, sharedDoorOf } from '../servers/registrar.ts'
import { nodeWordsOf } from './node-words.ts'

/** The labels and taints that a new Node registers with. Later changes are made by `node.label`. */
const nodeKeys = (input: PlanInput, id: HostId): K3sConfig => {
  const { labels, taints } = nodeWordsOf(input, id)
  return {
    ...(labels.length > 0 ? { 'node-label': [...labels] } : {}),
    ...(taints.length > 0 ? { 'node-taint': [...taints] } : {}),
  }
}

/** Returns the URL that a host joins through, or null for the first server while no other server votes. */
export const joinUrl = (input: PlanInput, id: HostId): string | null => {
  const { node, apiEndpoint } = input.settled
  const registrar = registrarOf(input, id)
  return registrar === null ? null : apiUrl(sharedDoorOf(input, id) ?? node[registrar]?.ip ?? apiEndpoint)
}

/** Sets the server that a host joins through, or `cluster-init` on the first server while there is none. */
const clusterKey = (input: PlanInput, id: HostId): K3sConfig => {
  const url = joinUrl(input, id)
  return url === null ? { 'cluster-init': true } : { server: url }
}

/**
 * The host to build a config for. `afterMigration` selects the config it has after its data moved from SQLite
 * to etcd.
 */
type Of = { readonly id: HostId; readonly asMoved: boolean }

/**
 * Only the first server initializes etcd; the others join it. k3s's own snapshots are disabled, and all
 * members share one timing. Once another server votes, the first server gets a join URL too: k3s ignores it
 * while it has data, and rejoins if the data is lost.
 */
const etcdKeys = (input: PlanInput, { id, asMoved }: Of): K3sConfig => {
  const { etcd, seed } = input.settled
  if (etcd === undefined) return {}
  // With these keys, a reboot would make k3s migrate to etcd without a backup. The migration step writes them
  // instead.
  if (id === seed && !asMoved && dataOf(input.view, seed) === 'sqlite') return {}
  return {
    ...clusterKey(input, id),
    'etcd-disable-snapshots': true,
    'etcd-arg': etcdArgs(etcd, etcdQuotaMb(input.spec)),
  }
}

/** The subject alternative names of a server's API certificate. */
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

/** Sets how often kube-proxy checks whether its rules were flushed. The default is 30 s. */
const SYNC = 'iptables-sync-period='

const proxyKeys = ({ settled }: PlanInput, id: HostId, options: K3sConfig): K3sConfig => {
  const given = [options['kube-proxy-arg'] ?? []].flat().map(String)
  return settled.firewall?.hosts[id]?.isFlushed === true && !given.some((arg) => arg.includes(SYNC))
    ? { 'kube-proxy-arg': [...given, `${SYNC}3s`] }
    : {}
}

/** Returns the first server's config for after its data has moved from SQLite to etcd. */
export const movedConfig = (input: PlanInput): K3sConfig =>
  configOf(input, { id: input.settled.seed, asMoved: true })

/**
 * Returns the exact content of Drover's k3s drop-in for a host: node name, addresses, token files, CIDRs,
 * labels, taints and the spec's options for its role. It includes the etcd settings, except while the first
 * server's data is still in SQLite.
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
