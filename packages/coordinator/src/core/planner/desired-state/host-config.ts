import {
  etcdArgs,
  etcdQuotaMb,
  FALLBACK_ROUTE,
  type HostId,
  K3S_LAYOUT,
  type K3sConfig,
  type PlannerInput,
} from '@drover/protocol'
import { k3sOptionsFor } from '@drover/protocol/spec'
import { apiUrl } from '../../api-url.ts'
import { reportedDatastoreOf } from '../cluster-state/datastore.ts'
import { joinServerOf, joinVipOf } from '../cluster-state/join-server.ts'
import { hostNameOf, nodeNameOf } from '../cluster-state/names.ts'
import { advertisedAddressOf, serverUrlFor, specJoinUrlOf } from '../cluster-state/addresses.ts'
import { desiredLabelsAndTaints, keptLabelsOf } from './node-labels.ts'
import { withoutPendingEncryption } from './secrets-encryption.ts'

/** The labels and taints that a new Node registers with. Later changes are made by `node.label`. */
const nodeKeys = (input: PlannerInput, id: HostId): K3sConfig => {
  const { labels, taints: own } = desiredLabelsAndTaints(input, id)
  // Kept labels come later, because a kubelet may not set every key.
  const taints = [...own, ...(keptLabelsOf(input, id)?.entries ?? []).filter((entry) => entry.includes(':'))]
  return {
    ...(labels.length > 0 ? { 'node-label': [...labels] } : {}),
    ...(taints.length > 0 ? { 'node-taint': [...taints] } : {}),
  }
}

/** Returns the URL that a host joins through, or null for the first server while no other server votes. */
export const joinUrl = (input: PlannerInput, id: HostId): string | null => {
  const joinServer = joinServerOf(input, id)
  const vip = joinVipOf(input, id)
  if (joinServer === null) return null
  return specJoinUrlOf(input, id) ?? (vip === null ? serverUrlFor(input, id, joinServer) : apiUrl(vip))
}

/** Returns `server` with the host's join URL, or `cluster-init` for a first server that has no join URL yet. */
const joinKeys = (input: PlannerInput, id: HostId): K3sConfig => {
  const url = joinUrl(input, id)
  return url === null ? { 'cluster-init': true } : { server: url }
}

/**
 * The host to build a config for. `afterMigration` selects the config it has after its data moved from SQLite
 * to etcd.
 */
type ConfigTarget = { readonly id: HostId; readonly afterMigration: boolean }

const argName = (arg: string): string => arg.replace(/^-+|[+-]?=.*$/gs, '')

/** The spec's arguments replace Drover's of the same name. */
const mergeArgs = (own: readonly string[], fromSpec: K3sConfig[string] = []): string[] => {
  const args = [fromSpec].flat().map(String)
  return [...own.filter((arg) => !args.map(argName).includes(argName(arg))), ...args]
}

/**
 * Returns a server's etcd settings. Only the first server initializes etcd. Once another server votes, the
 * first gets a join URL too, which k3s uses only to rejoin after losing its data. All members share one
 * timing, and k3s's own snapshots are disabled.
 */
const etcdKeys = (
  input: PlannerInput,
  { id, afterMigration }: ConfigTarget,
  options: K3sConfig,
): K3sConfig => {
  const { etcd, seed } = input.resolved
  if (etcd === undefined) return {}
  // Omit the etcd settings while the first server is still on SQLite, or a reboot would make k3s migrate to
  // etcd without a backup. The migration step writes them instead.
  if (id === seed && !afterMigration && reportedDatastoreOf(input.view, seed) === 'sqlite') return {}
  return {
    ...joinKeys(input, id),
    'etcd-disable-snapshots': options['etcd-disable-snapshots'] ?? true,
    'etcd-arg': mergeArgs(etcdArgs(etcd, etcdQuotaMb(input.spec)), options['etcd-arg']),
  }
}

/** The names and addresses in the spec's join URLs. */
const joinHostsOf = ({ network, nodes = {} }: PlannerInput['spec']): string[] =>
  [network, ...Object.values(nodes)].flatMap(({ joinUrl: url }) =>
    url === undefined ? [] : [url.replace(/^https:\/\/(?:\[(.*)\]|([^:/]*)).*$/, '$1$2')],
  )

/** The subject alternative names of a server's API certificate. */
const sansOf = (input: PlannerInput, id: HostId): string[] => {
  const { spec, resolved } = input
  const { ip = '', secondIp, externalIps = [] } = resolved.node[id] ?? {}
  const names = [
    spec.apiEndpoint ?? ip,
    ip,
    secondIp,
    spec.vip?.address,
    resolved.external?.[id]?.ip,
    ...externalIps,
    advertisedAddressOf(input, id),
    ...spec.tlsSans,
    ...joinHostsOf(spec),
  ]
  return [...new Set(names.filter((name) => name !== undefined))]
}

const serverKeys = (input: PlannerInput, target: ConfigTarget, options: K3sConfig): K3sConfig => {
  const { spec } = input
  return {
    ...etcdKeys(input, target, options),
    'advertise-address': advertisedAddressOf(input, target.id),
    'tls-san': sansOf(input, target.id),
    'token-file': K3S_LAYOUT.serverToken,
    'agent-token-file': K3S_LAYOUT.agentToken,
    'cluster-cidr': spec.network.pods,
    'service-cidr': spec.network.services,
    'write-kubeconfig-mode': options['write-kubeconfig-mode'] ?? '0600',
  }
}

const agentKeys = (input: PlannerInput, id: HostId): K3sConfig => ({
  ...joinKeys(input, id),
  'token-file': K3S_LAYOUT.agentToken,
})

/** Sets how often kube-proxy checks whether its rules were flushed. The default is 30 s. */
const SYNC_PERIOD_ARG = 'iptables-sync-period='

const proxyKeys = ({ resolved }: PlannerInput, id: HostId, options: K3sConfig): K3sConfig => {
  const userArgs = [options['kube-proxy-arg'] ?? []].flat().map(String)
  return resolved.firewall?.hosts[id]?.isFlushed === true &&
    !userArgs.some((arg) => arg.includes(SYNC_PERIOD_ARG))
    ? { 'kube-proxy-arg': [...userArgs, `${SYNC_PERIOD_ARG}3s`] }
    : {}
}

/**
 * Returns the address settings. A standalone host runs k3s at a fixed address, so its real address becomes
 * `node-external-ip`, which load balancer Services show.
 */
const addressKeys = ({ resolved }: PlannerInput, id: HostId, options: K3sConfig): K3sConfig => {
  const { ip = '', secondIp, iface = '', flannelIface } = resolved.node[id] ?? {}
  return resolved.standalone === true
    ? {
        'node-ip': FALLBACK_ROUTE.ip,
        'flannel-iface': FALLBACK_ROUTE.link,
        'node-external-ip': options['node-external-ip'] ?? [ip],
      }
    : { 'node-ip': secondIp === undefined ? ip : `${ip},${secondIp}`, 'flannel-iface': flannelIface ?? iface }
}

/** Returns the first server's config for after its data has moved from SQLite to etcd. */
export const configAfterEtcdMigration = (input: PlannerInput): K3sConfig =>
  withoutPendingEncryption(input, configOf(input, { id: input.resolved.seed, afterMigration: true }))

/**
 * Returns the exact content of Drover's k3s drop-in for a host: node name, addresses, token files, CIDRs,
 * labels, taints and the spec's options for its role. It includes the etcd settings, except while the first
 * server's data is still in SQLite.
 */
export const hostConfig = (input: PlannerInput, id: HostId): K3sConfig =>
  withoutPendingEncryption(input, configOf(input, { id, afterMigration: false }))

const configOf = (input: PlannerInput, target: ConfigTarget): K3sConfig => {
  const { id } = target
  const role = input.resolved.roles[id] ?? 'agent'
  const options = k3sOptionsFor(input.spec, role, hostNameOf(input, id))
  return {
    ...options,
    ...proxyKeys(input, id, options),
    ...nodeKeys(input, id),
    ...(role === 'server' ? serverKeys(input, target, options) : agentKeys(input, id)),
    'node-name': nodeNameOf(input, id),
    ...addressKeys(input, id, options),
  }
}
