import {
  type ClusterSpec,
  createMessage,
  datastoreOf,
  type Finding,
  type HostId,
  type Message,
  type ResolvedConfig,
  type View,
} from '@drover/protocol'
import { haveSameInheritedOptions } from '@drover/protocol/spec'
import { resolveRotationCounts } from '../encryption/change-encryption.ts'
import { resolveMemoryReserves } from '../kubelet/memory-reserve.ts'
import { chooseDataSource, withDeferredHandover } from './first-server.ts'
import { resolveNodeAddresses } from './network/node-addresses.ts'
import { checkNodeNetwork } from './network/kept-node.ts'
import { checkNodes, completeNodes, whyRemote } from './network/resolve-nodes.ts'
import { resolveStandalone } from './network/standalone.ts'
import { hasExternalAddressMoved } from './network/sites.ts'
import {
  checkAddressChanges,
  checkMovedNetworks,
  serversWithNewAddress,
} from '../membership/check-address-changes.ts'
import { checkVpnConflicts } from './network/check-vpn.ts'
import { checkNothingToAdopt, k3sToAdoptOn, resolveAdoptedHosts } from '../adoption/resolve-adoption.ts'
import { checkFirewallPortChanges, checkPublicPorts } from '../firewall/check-ports.ts'
import { checkAdminsInHostNetwork } from '../firewall/check-admin-access.ts'
import { checkCoordinatorAccess } from '../firewall/check-coordinator-access.ts'
import { resolveCharts } from '../addons/resolve-charts.ts'
import { checkChartChanges } from '../addons/check-chart-changes.ts'
import { checkAddonChanges, checkRemovedAddons } from '../addons/check-addon-changes.ts'
import { checkVersionSupport } from '../upgrade/check-version-support.ts'
import { checkLeavingHosts } from '../membership/check-leaving-hosts.ts'
import { checkServerSet } from './check-server-set.ts'
import { assignRoles, type RoleAssignment } from './roles/assign.ts'
import { keepsRoleAndAddress } from '../cluster-state/role-candidate.ts'
import { resolveEtcdTiming } from './etcd-timing.ts'
import { resolveExternalAddresses } from './network/external-addresses.ts'
import { resolveFirewall } from '../firewall/resolve-firewall.ts'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'
import { checkAnnouncedAddresses, checkVipUsable } from '../vip/check-vip.ts'
import { checkCniChange } from '../cni/other-cni.ts'
import { withoutVipAddress } from '../vip/desired-vip.ts'
import { withTargetRoles } from '../cluster-state/role-changes.ts'
import { gpuLabelOf } from '../desired-state/node-labels.ts'
import { reportedDatastoreOf } from '../cluster-state/datastore.ts'

/**
 * Resolves the GPU vendor of each host with `gpu: auto`. A host that doesn't report its GPUs keeps the
 * previously approved value.
 */
const resolveGpus = (
  input: ResolveInput,
  roles: ResolvedConfig['roles'],
): { readonly gpus: NonNullable<ResolvedConfig['gpus']>; readonly why: readonly Message[] } => {
  const found = (Object.keys(roles) as HostId[]).flatMap((id) => {
    const host = input.view.hosts[id]
    if (host === undefined || gpuLabelOf(input.spec, roles[id] ?? 'agent', host.name) !== 'auto') return []
    const reported = host.measured?.value.traits?.gpus
    const gpu = reported === undefined ? input.previous?.gpus?.[id] : reported[0]
    return [{ id, gpu, host: host.name, isReported: reported !== undefined }]
  })
  return {
    gpus: Object.fromEntries(found.flatMap(({ id, gpu }) => (gpu === undefined ? [] : [[id, gpu]]))),
    why: found.map(({ host, gpu, isReported }) => {
      if (gpu !== undefined) return createMessage('gpu.found', { host, gpu })
      return createMessage(isReported ? 'gpu.none' : 'gpu.unknown', { host })
    }),
  }
}

/**
 * The resolved config, its findings, and messages about the hosts that were considered as servers but not
 * chosen.
 */
export type ResolveResult = {
  readonly resolved: ResolvedConfig
  readonly runnersUp: readonly Message[]
  readonly findings: readonly Finding[]
}

const removalFields = (
  { now }: ResolveInput,
  { leaving, nextRoles }: RoleAssignment,
): Pick<ResolvedConfig, 'leaving' | 'roleChanges'> => ({
  ...(leaving.size === 0 ? {} : { leaving: [...leaving].toSorted() }),
  ...(nextRoles.size === 0
    ? {}
    : { roleChanges: Object.fromEntries([...nextRoles].map(([id, role]) => [id, { role, at: now }])) }),
})

/**
 * Returns the previous API endpoint if a remaining server has that address, so that kubeconfigs stay valid
 * when the first server changes.
 */
const keptEndpoint = (
  { previous }: ResolveInput,
  servers: readonly (string | undefined)[],
): string | undefined =>
  previous !== null && servers.includes(previous.apiEndpoint) ? previous.apiEndpoint : undefined

const distinctMessages = (all: readonly Message[]): readonly Message[] => [
  ...new Map(all.map((one) => [JSON.stringify(one), one])).values(),
]

/** Returns the reasons recorded when the remaining hosts were first chosen. */
const previousReasons = (
  { previous, view }: ResolveInput,
  node: ResolvedConfig['node'],
  { leaving, nextRoles }: RoleAssignment,
): readonly Message[] => {
  if (previous === null) return []
  const ids = Object.keys(previous.roles) as HostId[]
  const stays = new Set(
    ids.filter((id) => keepsRoleAndAddress(view, previous, id)).map((id) => view.hosts[id]?.name),
  )
  const losesRole = new Set([...leaving, ...nextRoles.keys()].map((id) => view.hosts[id]?.name))
  const addresses = new Set(Object.values(node).map(({ ip, iface }) => `${ip} ${iface}`))
  return previous.why.filter(
    ({ code, args }) =>
      (!code.startsWith('address.') || addresses.has(`${String(args['ip'])} ${String(args['iface'])}`)) &&
      !/^(?:external|firewall|gpu)\./.test(code) &&
      typeof args['host'] === 'string' &&
      stays.has(args['host']) &&
      !(code.startsWith('role.') && losesRole.has(args['host'])),
  )
}

const whyEndpoint = ({ apiEndpoint: named, vip }: ResolveInput['spec'], endpoint: string): Message => {
  if (named !== undefined) return createMessage('endpoint.spec', { endpoint })
  if (vip !== undefined) return createMessage('endpoint.vip', { endpoint })
  return endpoint === '' ? createMessage('endpoint.none') : createMessage('endpoint.first', { endpoint })
}

/**
 * Orders servers before agents, each in the order they were chosen. Hosts are planned and displayed in this
 * order.
 */
const inOrder = (roles: RoleAssignment['roles']): ResolvedConfig['roles'] => {
  const entries = [...roles]
  return Object.fromEntries([
    ...entries.filter(([, role]) => role === 'server'),
    ...entries.filter(([, role]) => role === 'agent'),
  ])
}

/**
 * Returns a counter that rises whenever agents must restart: the settings that they inherit changed, or their
 * only server has a new address.
 */
const sharedSettingsGeneration = (
  { previous, approved, spec }: ResolveInput,
  isMoved: boolean,
): Pick<ResolvedConfig, 'shared'> => {
  const isSame = !isMoved && (approved === undefined || haveSameInheritedOptions(approved, spec))
  const shared = (previous?.shared ?? 0) + (isSame ? 0 : 1)
  return shared === 0 ? {} : { shared }
}

/**
 * Carries over the fields that don't come from the spec: lost hosts, replaced addresses and rotation
 * counters.
 */
const carriedOverFields = (input: ResolveInput): Pick<ResolvedConfig, 'lost' | 'renumbered' | 'rotated'> => ({
  ...(input.previous?.renumbered === undefined ? {} : { renumbered: input.previous.renumbered }),
  ...(input.previous?.lost === undefined ? {} : { lost: input.previous.lost }),
  ...resolveRotationCounts(input),
})

/**
 * Picks the API endpoint: the spec's, else the virtual IP, else the one already in kubeconfigs, else the
 * first server's address.
 */
const chooseEndpoint = (
  input: ResolveInput,
  { roles, leaving }: RoleAssignment,
  { seed, node, move }: Pick<ResolvedConfig, 'seed' | 'node' | 'move'>,
): string => {
  // A server that is off while its cluster moves is still listed with its old address.
  const servers = (move?.servers ?? [...roles.keys()]).filter(
    (id) => roles.get(id) === 'server' && !leaving.has(id),
  )
  return (
    input.spec.apiEndpoint ??
    input.spec.vip?.address ??
    keptEndpoint(
      input,
      servers.map((id) => node[id]?.ip),
    ) ??
    node[seed]?.ip ??
    ''
  )
}

/** Checks the resolved config against what the cluster runs now. */
const checkAgainstCluster = (input: ResolveInput, resolved: ResolvedConfig): readonly Finding[] => [
  ...checkNothingToAdopt(input, resolved),
  ...checkServerSet(input, withTargetRoles(resolved)),
  ...checkMovedNetworks(input, resolved),
  ...checkNodeNetwork(input, resolved),
  ...checkAddressChanges(input, resolved),
  ...checkVpnConflicts(input, resolved),
  ...checkVipUsable(input, withTargetRoles(resolved)),
  ...checkAnnouncedAddresses(input, resolved),
  ...checkAddonChanges(input),
  ...checkVersionSupport(input),
  ...checkFirewallPortChanges(input, resolved),
  ...checkAdminsInHostNetwork(input, resolved),
  ...checkCniChange(input),
  ...checkLeavingHosts(input, resolved),
  ...checkRemovedAddons(input),
  ...checkChartChanges(input),
]

/**
 * Makes every choice that depends on measurements once, before planning: roles, addresses, the first server
 * and the API endpoint. Existing members keep their address, whatever they measure now.
 */
export const resolveConfig = (rawInput: ResolveInput): ResolveResult => {
  const input = withoutVipAddress(rawInput)
  const assigned = withDeferredHandover(input, assignRoles(input))
  const roles = inOrder(assigned.roles)
  const newRoles = { ...roles, ...Object.fromEntries(assigned.nextRoles) }
  const ids = Object.keys(roles) as HostId[]
  const adopted = resolveAdoptedHosts(input, {
    roles: assigned.roles,
    leaving: new Set([...assigned.leaving, ...assigned.nextRoles.keys()]),
  })
  const addresses = resolveNodeAddresses(input, { ids, adopts: adopted.adopts, leaving: assigned.leaving })
  const moved = serversWithNewAddress(input, addresses.node)
  const firstServer = chooseDataSource(input, assigned, addresses.node)
  const { seed } = firstServer.fields
  const node = completeNodes(input, { ...adopted, roles, seed, node: addresses.node })
  const apiEndpoint = chooseEndpoint(input, assigned, { ...firstServer.fields, node })
  const etcd = resolveEtcdTiming(input, newRoles, k3sToAdoptOn(input, adopted.adopts, seed))
  const standalone = resolveStandalone(input, ids)
  const shared = sharedSettingsGeneration(
    input,
    moved.includes(seed) || standalone.isEnding || hasExternalAddressMoved(input, { node, seed }),
  )
  const { gpus, why: whyGpus } = resolveGpus(input, newRoles)
  const external = resolveExternalAddresses(input, { roles, node })
  const firewall = resolveFirewall(input, { roles, node, external: external.external })
  const resolved: ResolvedConfig = {
    ...firstServer.fields,
    roles,
    ...carriedOverFields(input),
    ...removalFields(input, assigned),
    ...adopted,
    ...standalone.fields,
    node,
    ...(Object.keys(external.external).length === 0 ? {} : { external: external.external }),
    apiEndpoint,
    artifacts: input.artifacts,
    ...resolveCharts(input),
    ...shared,
    ...resolveMemoryReserves(input, newRoles),
    ...(Object.keys(gpus).length === 0 ? {} : { gpus }),
    ...(etcd === null ? {} : { etcd: etcd.timing }),
    ...(firewall === null ? {} : { firewall: firewall.firewall }),
    why: distinctMessages([
      ...previousReasons(input, node, assigned),
      ...assigned.why,
      ...addresses.why,
      ...standalone.why,
      ...external.why,
      ...whyRemote(input, { roles, node, seed, apiEndpoint }),
      whyEndpoint(input.spec, apiEndpoint),
      ...(etcd === null ? [] : [etcd.why]),
      ...whyGpus,
      ...(firewall?.why ?? []),
    ]),
  }
  const findings = [
    ...firstServer.findings,
    ...checkAgainstCluster(input, resolved),
    ...assigned.findings,
    ...addresses.findings,
    ...external.findings,
    ...checkNodes(input, resolved),
    ...checkCoordinatorAccess(input, resolved),
    ...checkPublicPorts(input, resolved),
  ]
  return { resolved, runnersUp: assigned.runnersUp, findings }
}

/**
 * Sets `datastore` to etcd if the spec leaves it open and the data is in etcd. The default for one server is
 * SQLite, to which a cluster can't return.
 */
export const withKeptDatastore = (
  spec: ClusterSpec,
  previous: ResolvedConfig | null,
  view: View,
): ClusterSpec =>
  previous !== null &&
  spec.datastore === undefined &&
  datastoreOf(spec) === 'sqlite' &&
  reportedDatastoreOf(view, previous.seed) === 'etcd'
    ? { ...spec, datastore: 'etcd' }
    : spec
