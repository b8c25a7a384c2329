import { type Finding, type HostId, type Message, createMessage, type ResolvedConfig } from '@drover/protocol'
import { resolveNodeAddresses } from './network/node-addresses.ts'
import { checkAddressChanges, serversWithNewAddress } from '../membership/check-address-changes.ts'
import { checkVpnConflicts } from './network/check-vpn.ts'
import { resolveAdoptedHosts, checkNothingToAdopt, k3sToAdoptOn } from '../adoption/resolve-adoption.ts'
import { byJoinOrder } from '../cluster-state/join-order.ts'
import { checkCoordinatorAccess } from '../firewall/check-coordinator-access.ts'
import { checkRemovedAddons } from '../addons/check-removed-addons.ts'
import { checkLeavingHosts } from '../membership/check-leaving-hosts.ts'
import { checkServerSet } from './check-server-set.ts'
import { hasClusterEverStarted } from '../cluster-state/has-cluster-run.ts'
import { type RoleAssignment, assignRoles } from './roles/assign.ts'
import { keepsRoleAndAddress } from '../cluster-state/role-candidate.ts'
import { haveSameInheritedOptions } from '../../spec/options/inherited-options.ts'
import { resolveEtcdTiming } from './etcd-timing.ts'
import { resolveExternalAddresses } from './network/external-addresses.ts'
import { resolveGpus } from './gpus.ts'
import { resolveFirewall } from '../firewall/resolve-firewall.ts'
import type { ResolveInput } from './resolve-input.ts'
import { remainingServersOf } from '../cluster-state/remaining-servers.ts'
import { checkAnnouncedAddresses } from '../vip/check-announced-addresses.ts'
import { checkFirewallPortChanges } from '../firewall/check-port-changes.ts'
import { checkHostPortConflicts } from '../addons/check-port-conflicts.ts'
import { checkVipUsable } from '../vip/check-vip-usable.ts'
import { withoutVipAddress } from '../vip/without-vip-address.ts'

/**
 * The resolved config, its findings, and messages about the hosts that were considered as servers but not
 * chosen.
 */
export type ResolveResult = {
  readonly settled: ResolvedConfig
  readonly runnersUp: readonly Message[]
  readonly findings: readonly Finding[]
}

type FirstServerChoice = Pick<ResolvedConfig, 'seed' | 'incarnation'>

/**
 * Picks the server that takes over as first server: the first remaining voter in join order. It has the data,
 * so it will never initialize a new cluster.
 */
const successorOf = (
  input: ResolveInput,
  { roles }: RoleAssignment,
  leaving: ReadonlySet<HostId>,
): HostId | undefined => {
  if (input.previous?.etcd === undefined) return undefined
  const { voting } = remainingServersOf(input, { roles: Object.fromEntries(roles), leaving: [...leaving] })
  const members = voting.map((id) => ({ id, name: input.view.hosts[id]?.name ?? id }))
  return members.toSorted(byJoinOrder(input))[0]?.id
}

/**
 * Chooses the first server. It stays the same unless it leaves or changes its address, and then a voter takes
 * over. If the cluster has never started, any server can take over, and the incarnation counter rises so that
 * hosts record the new choice.
 */
const chooseFirstServer = (
  input: ResolveInput,
  assigned: RoleAssignment,
  moved: readonly HostId[],
): FirstServerChoice => {
  const { previous, incarnation } = input
  const { roles } = assigned
  const leaving = new Set([...assigned.leaving, ...moved])
  const first = [...roles].find(([id, role]) => role === 'server' && !leaving.has(id))?.[0] ?? ('' as HostId)
  if (previous === null) return { seed: first, incarnation }
  const isMember = roles.get(previous.seed) === 'server'
  if (isMember && !leaving.has(previous.seed)) return { seed: previous.seed, incarnation }
  if (isMember && hasClusterEverStarted(input, previous))
    return { seed: successorOf(input, assigned, leaving) ?? previous.seed, incarnation }
  return { seed: first, incarnation: incarnation + 1 }
}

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
): readonly Message[] => {
  if (previous === null) return []
  const ids = Object.keys(previous.roles) as HostId[]
  const stays = new Set(
    ids.filter((id) => keepsRoleAndAddress(view, previous, id)).map((id) => view.hosts[id]?.name),
  )
  const addresses = new Set(Object.values(node).map(({ ip, iface }) => `${ip} ${iface}`))
  return previous.why.filter(
    ({ code, args }) =>
      (!code.startsWith('address.') || addresses.has(`${String(args['ip'])} ${String(args['iface'])}`)) &&
      !/^(?:external|firewall|gpu)\./.test(code) &&
      typeof args['host'] === 'string' &&
      stays.has(args['host']),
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
const sharedSettingsGeneration = ({ previous, approved, spec }: ResolveInput, isMoved: boolean): number =>
  (previous?.shared ?? 0) +
  (!isMoved && (approved === undefined || haveSameInheritedOptions(approved, spec)) ? 0 : 1)

/** Carries over the fields that don't come from the spec: lost hosts and rotation counters. */
const carriedOverFields = ({ previous }: ResolveInput): Pick<ResolvedConfig, 'lost' | 'rotated'> => ({
  ...(previous?.lost === undefined ? {} : { lost: previous.lost }),
  ...(previous?.rotated === undefined ? {} : { rotated: previous.rotated }),
})

/**
 * Picks the API endpoint: the spec's, else the virtual IP, else the one already in kubeconfigs, else the
 * first server's address.
 */
const chooseEndpoint = (
  input: ResolveInput,
  { roles, leaving }: RoleAssignment,
  { seed, node }: Pick<ResolvedConfig, 'seed' | 'node'>,
): string => {
  const servers = [...roles].flatMap(([id, role]) => (role === 'server' && !leaving.has(id) ? [id] : []))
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

/**
 * Makes every choice that depends on measurements once, before planning: roles, addresses, the first server
 * and the API endpoint. Existing members keep their role and address, whatever they measure now.
 */
export const resolveConfig = (rawInput: ResolveInput): ResolveResult => {
  const input = withoutVipAddress(rawInput)
  const assigned = assignRoles(input)
  const roles = inOrder(assigned.roles)
  const ids = Object.keys(roles) as HostId[]
  const adopted = resolveAdoptedHosts(input, assigned)
  const addresses = resolveNodeAddresses(input, adopted.adopts, ids)
  const moved = serversWithNewAddress(input, addresses.node)
  const { seed, incarnation } = chooseFirstServer(input, assigned, moved)
  const apiEndpoint = chooseEndpoint(input, assigned, { seed, node: addresses.node })
  const etcd = resolveEtcdTiming(input, roles, k3sToAdoptOn(input, adopted.adopts, seed))
  const shared = sharedSettingsGeneration(input, moved.includes(seed))
  const { gpus, why: whyGpus } = resolveGpus(input, roles)
  const external = resolveExternalAddresses(input, { roles, node: addresses.node })
  const firewall = resolveFirewall(input, { roles, node: addresses.node })
  const resolved: ResolvedConfig = {
    incarnation,
    seed,
    roles,
    ...carriedOverFields(input),
    ...(assigned.leaving.size === 0 ? {} : { leaving: [...assigned.leaving].toSorted() }),
    ...adopted,
    node: addresses.node,
    ...(Object.keys(external.external).length === 0 ? {} : { external: external.external }),
    apiEndpoint,
    artifacts: input.artifacts,
    ...(shared === 0 ? {} : { shared }),
    ...(Object.keys(gpus).length === 0 ? {} : { gpus }),
    ...(etcd === null ? {} : { etcd: etcd.timing }),
    ...(firewall === null ? {} : { firewall: firewall.firewall }),
    why: distinctMessages([
      ...previousReasons(input, addresses.node),
      ...assigned.why,
      ...addresses.why,
      ...external.why,
      whyEndpoint(input.spec, apiEndpoint),
      ...(etcd === null ? [] : [etcd.why]),
      ...whyGpus,
      ...(firewall?.why ?? []),
    ]),
  }
  const findings = [
    ...checkNothingToAdopt(input, resolved),
    ...checkServerSet(input, resolved),
    ...checkAddressChanges(input, resolved),
    ...checkVpnConflicts(input, resolved),
    ...checkVipUsable(input, resolved),
    ...checkAnnouncedAddresses(input, resolved),
    ...checkHostPortConflicts(input),
    ...checkFirewallPortChanges(input, resolved),
    ...checkLeavingHosts(input, resolved),
    ...checkRemovedAddons(input),
    ...assigned.findings,
    ...addresses.findings,
    ...external.findings,
    ...checkCoordinatorAccess(input, resolved),
  ]
  return { settled: resolved, runnersUp: assigned.runnersUp, findings }
}
