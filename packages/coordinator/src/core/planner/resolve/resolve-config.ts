import {
  type ClusterSpec,
  datastoreOf,
  type Finding,
  type HostId,
  type Message,
  type ResolvedConfig,
  type View,
} from '@drover/protocol'
import { checkEvenCount, haveSameInheritedOptions } from '@drover/protocol/spec'
import { restoresUpTo } from '../../backups/restore-history.ts'
import { resolveRotationCounts } from '../encryption/change-encryption.ts'
import { resolveShutdownOrder } from '../kubelet/shutdown-order.ts'
import { resolveMemoryReserves } from '../kubelet/memory-reserve.ts'
import { checkAgainstCluster } from './check-against-cluster.ts'
import {
  chooseDataSource,
  chooseRoles,
  neededLeaverOf,
  withoutAbandonedRestore,
  withServerKept,
} from './first-server.ts'
import { chooseEndpoint, whyEndpoint } from './network/api-endpoint.ts'
import { resolveNodeAddresses } from './network/node-addresses.ts'
import { checkNodes, completeNodes, whyRemote } from './network/resolve-nodes.ts'
import { resolveStandalone } from './network/standalone.ts'
import { hasExternalAddressMoved } from './network/sites.ts'
import { serversWithNewAddress } from '../membership/check-address-changes.ts'
import { k3sToAdoptOn, resolveAdoptedHosts } from '../adoption/resolve-adoption.ts'
import { checkPublicPorts } from '../firewall/check-ports.ts'
import { checkCoordinatorAccess } from '../firewall/check-coordinator-access.ts'
import { resolveCharts } from '../addons/resolve-charts.ts'
import { serverIdsOf } from '../cluster-state/members.ts'
import { targetRolesOf } from '../cluster-state/role-changes.ts'
import { configInForce } from '../cluster-state/record.ts'
import { withUpkeep } from './resolve-upkeep.ts'
import { resolveGpus } from './resolve-gpus.ts'
import type { RoleAssignment } from './roles/assign.ts'
import { keepsRoleAndAddress } from '../cluster-state/role-candidate.ts'
import { resolveEtcdTiming } from './etcd-timing.ts'
import { resolveExternalAddresses } from './network/external-addresses.ts'
import { resolveFirewall } from '../firewall/resolve-firewall.ts'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'
import { withoutVipAddress } from '../vip/desired-vip.ts'
import { withConfirmedServers } from '../cluster-state/confirmed-servers.ts'
import { reportedDatastoreOf } from '../cluster-state/datastore.ts'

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

/** What a host's Node keeps is forgotten when the host leaves, or when its change of role is called off. */
const carriedOverLabels = (
  { previous }: ResolveInput,
  { roles, nextRoles }: RoleAssignment,
): Pick<ResolvedConfig, 'keptLabels'> => {
  const kept = Object.entries(previous?.keptLabels ?? {}).filter(([key]) => {
    const id = key as HostId
    return nextRoles.has(id) || (roles.has(id) && previous?.roleChanges?.[id] === undefined)
  })
  return kept.length === 0 ? {} : { keptLabels: Object.fromEntries(kept) }
}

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

const hasFirstServerMoved = (input: ResolveInput, after: Pick<ResolvedConfig, 'node' | 'seed'>): boolean =>
  serversWithNewAddress(input, after.node).includes(after.seed) || hasExternalAddressMoved(input, after)

type ChoiceFindings = Readonly<Record<'first' | 'roles' | 'addresses', readonly Finding[]>>

/** What only the unfinished goal would do is no obstacle to upkeep. */
const checkResolved = (
  input: ResolveInput,
  goal: ResolvedConfig,
  choices: ChoiceFindings,
): readonly Finding[] => {
  const isAlone = goal.upkeep?.isAlone === true
  const { resolved } = isAlone ? configInForce({ spec: input.spec, resolved: goal }) : { resolved: goal }
  return [
    ...choices.first,
    ...checkEvenCount(input.spec, serverIdsOf(targetRolesOf(goal)).filter((id) => id !== input.kept).length),
    ...checkAgainstCluster(input, resolved),
    ...(isAlone && resolved.leaving === undefined ? [] : choices.roles),
    ...choices.addresses,
    ...checkNodes(input, goal),
    ...checkCoordinatorAccess(input, goal),
    ...checkPublicPorts(input, goal),
  ]
}

/**
 * Makes every choice that depends on measurements once, before planning: roles, addresses, the first server
 * and the API endpoint. Existing members keep their address, whatever they measure now.
 */
export const resolveConfig = (rawInput: ResolveInput): ResolveResult => {
  const input = withoutAbandonedRestore(withConfirmedServers(withoutVipAddress(rawInput)))
  const assigned = chooseRoles(input)
  const roles = inOrder(assigned.roles)
  const newRoles = { ...roles, ...Object.fromEntries(assigned.nextRoles) }
  const ids = Object.keys(roles) as HostId[]
  const adopted = resolveAdoptedHosts(input, {
    roles: assigned.roles,
    leaving: new Set([...assigned.leaving, ...assigned.nextRoles.keys()]),
  })
  const addresses = resolveNodeAddresses(input, { ids, adopts: adopted.adopts, leaving: assigned.leaving })
  const firstServer = chooseDataSource(input, assigned, addresses.node)
  const needed = neededLeaverOf(input, assigned, firstServer.fields)
  if (needed !== undefined) return resolveConfig(withServerKept(rawInput, needed))
  const { seed } = firstServer.fields
  const node = completeNodes(input, { ...adopted, roles, seed, node: addresses.node })
  const apiEndpoint = chooseEndpoint(input, assigned, { ...firstServer.fields, node })
  const etcd = resolveEtcdTiming(input, newRoles, k3sToAdoptOn(input, adopted.adopts, seed))
  const standalone = resolveStandalone(input, ids)
  const isJoinUrlGone = standalone.isEnding || hasFirstServerMoved(input, { node, seed })
  const { gpus, why: whyGpus } = resolveGpus(input, newRoles)
  const external = resolveExternalAddresses(input, { roles, node })
  const firewall = resolveFirewall(input, { roles, node, external: external.external })
  const restores = restoresUpTo(input.previous ?? {}, input.incarnation)
  const goal: ResolvedConfig = {
    ...firstServer.fields,
    roles,
    ...carriedOverFields(input),
    ...(restores.length === 0 ? {} : { restores }),
    ...removalFields(input, assigned),
    ...carriedOverLabels(input, assigned),
    ...adopted,
    ...standalone.fields,
    node,
    ...(Object.keys(external.external).length === 0 ? {} : { external: external.external }),
    apiEndpoint,
    artifacts: input.artifacts,
    ...resolveCharts(input),
    ...sharedSettingsGeneration(input, isJoinUrlGone),
    ...resolveMemoryReserves(input, newRoles),
    ...resolveShutdownOrder(input),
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
  const resolved = withUpkeep(input, goal, isJoinUrlGone)
  const findings = checkResolved(input, resolved, {
    first: firstServer.findings,
    roles: assigned.findings,
    addresses: [...addresses.findings, ...external.findings],
  })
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
