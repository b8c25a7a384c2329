import {
  type ClusterSpec,
  createMessage,
  type Datastore,
  datastoreOf,
  type Finding,
  formatNameList,
  type HostId,
  type LostHost,
  isInAny,
  type PlannerInput,
  type ResolvedConfig,
  type View,
  isBelowFloor,
} from '@drover/protocol'
import { countBesideNames, replaceHostInSpec } from '@drover/protocol/spec'
import { subnetOf } from '../addresses/address-moves.ts'
import { nextIncarnationOf } from '../cluster-state/host-state.ts'
import { hostNameOf } from '../cluster-state/names.ts'
import { mayTakeRole } from '../cluster-state/role-candidate.ts'
import { finding } from '../finding.ts'
import { type RenumberedSpec, renumberSpec } from '../addresses/renumber-spec.ts'
import { withoutHosts } from '../cluster-state/without-removed-hosts.ts'

/** A cluster that has lost its servers, the host to restore it onto, and the agents that were declared lost. */
export type OntoInput = Pick<PlannerInput, 'spec' | 'resolved' | 'view' | 'now'> & {
  readonly onto: HostId
  readonly without: readonly HostId[]
  readonly datastore: Datastore
  /** The address from which the restore is asked for. */
  readonly operator?: string | undefined
  /** The names of the hosts that join afterwards. Without them, `onto` stays the only server. */
  readonly others?: { readonly servers: readonly string[]; readonly agents: readonly string[] } | undefined
}

const memberIdsOf = ({ roles }: ResolvedConfig): readonly HostId[] => Object.keys(roles) as HostId[]

/** An unreachable agent can't come back if it was removed, never joined, or another host has its address now. */
const cannotReturn = ({ view, resolved }: OntoInput, id: HostId): boolean => {
  const host = view.hosts[id]
  if (host === undefined) return true
  if (host.online.value) return false
  const isAddressTaken = Object.values(view.hosts).some(
    ({ online, measured }) =>
      online.value && measured?.value.addresses.some(({ ip }) => ip === resolved.node[id]?.ip),
  )
  return isAddressTaken || host.own.k3s?.wasActive !== true || resolved.leaving?.includes(id) === true
}

const isDroppedServer = (input: OntoInput, id: HostId): boolean =>
  input.resolved.roles[id] === 'server' && input.others?.servers.includes(hostNameOf(input, id)) !== true

/** Returns the hosts that stop being members. Other unreachable agents stay, and catch up when they return. */
export const hostsLostByRestore = (input: OntoInput): readonly HostId[] =>
  memberIdsOf(input.resolved)
    .filter((id) => id !== input.onto)
    .filter((id) => isDroppedServer(input, id) || input.without.includes(id) || cannotReturn(input, id))
    .toSorted()

const withAgents = (spec: ClusterSpec, added: readonly string[]): ClusterSpec =>
  added.length === 0
    ? spec
    : { ...spec, agents: { ...spec.agents, names: [...new Set([...(spec.agents?.names ?? []), ...added])] } }

const specOnto = (input: OntoInput, lost: readonly HostId[]): ClusterSpec => {
  const { servers: otherServers = [], agents = [] } = input.others ?? {}
  const names = [hostNameOf(input, input.onto), ...otherServers]
  const even = names.length % 2 === 0 ? { even: 'a server was lost' } : undefined
  const accept = even === undefined ? input.spec.servers.accept : { ...even, ...input.spec.servers.accept }
  const servers = {
    names,
    count: countBesideNames(input.spec, names),
    ...(accept === undefined ? {} : { accept }),
  }
  const spec = [...names, ...lost.map((id) => hostNameOf(input, id))].reduce(
    (rest, name) => replaceHostInSpec(rest, name, undefined),
    { ...withAgents(input.spec, agents), servers } as ClusterSpec,
  )
  // A single server defaults to SQLite, so set the datastore explicitly to keep etcd data on etcd.
  return datastoreOf(spec) === input.datastore ? spec : { ...spec, datastore: input.datastore }
}

/**
 * If the new host is in another network, and no member is left that has been elsewhere, the site has moved.
 * The spec's addresses then change as if the first server had got that host's address.
 */
const withSiteMoved = ({ view, resolved, onto }: OntoInput): View => {
  const { seed, node } = resolved
  const host = view.hosts[onto]
  if (host === undefined) return view
  const subnets = host.measured?.value.addresses.map(subnetOf) ?? []
  const isInNewNetwork = (id: HostId): boolean => isInAny(subnets, node[id]?.ip ?? '')
  const isLeft = (id: HostId): boolean => view.hosts[id]?.online.value === true && !isInNewNetwork(id)
  return isInNewNetwork(seed) || memberIdsOf(resolved).some(isLeft)
    ? view
    : { ...view, hosts: { [seed]: host } }
}

/**
 * Returns the spec and the previous config to resolve for the restore. An agent becomes the server at once,
 * because no cluster is left for it to leave. The lost hosts are listed as such, so that no selector picks
 * them.
 */
export const startRestoreOnto = (input: OntoInput): RenumberedSpec => {
  const { onto, now } = input
  // The servers may have been lost together with their network.
  const {
    spec,
    previous: resolved,
    findings,
  } = renumberSpec({
    ...input,
    view: withSiteMoved(input),
    approved: input.spec,
    previous: input.resolved,
  })
  const lost = hostsLostByRestore(input)
  const { roleChanges: _changes, move: _move, leaving = [], adopts = [], ...rest } = resolved
  const name = hostNameOf(input, onto)
  const isMember = resolved.roles[onto] !== undefined
  const previous: ResolvedConfig = {
    ...rest,
    ...(resolved.roles[onto] === 'server' ? { seed: onto } : {}),
    roles: { ...withoutHosts(resolved.roles, lost), ...(isMember ? { [onto]: 'server' } : {}) },
    node: withoutHosts(resolved.node, lost),
    // The host may now run the coordinator, and its k3s restarts in any case.
    ...(resolved.memoryReserves && { memoryReserves: withoutHosts(resolved.memoryReserves, [onto]) }),
    leaving: leaving.filter((id) => id !== onto && !lost.includes(id)),
    adopts: adopts.filter((id) => id !== onto),
    lost: { ...resolved.lost, ...Object.fromEntries(lost.map((id) => [id, { role: 'agent', at: now }])) },
    why: [
      ...(isMember ? [createMessage('role.pinned', { host: name, role: 'server' })] : []),
      ...resolved.why.filter(({ code, args }) => args['host'] !== name || !code.startsWith('role.')),
    ],
  }
  return {
    spec: specOnto({ ...input, spec }, lost),
    previous,
    findings: findings.filter(({ level }) => level !== 'fatal'),
  }
}

const checkEndpoint = (
  { spec: { apiEndpoint, vip }, onto }: OntoInput,
  { node }: ResolvedConfig,
): readonly Finding[] => {
  const { ip = '', externalIps = [] } = node[onto] ?? {}
  return apiEndpoint === undefined || vip !== undefined || [ip, ...externalIps].includes(apiEndpoint)
    ? []
    : [finding('asks', createMessage('finding.restore-onto.endpoint', { endpoint: apiEndpoint, ip }))]
}

const checkFormerAgent = ({ view, onto }: OntoInput): readonly Finding[] => {
  const host = view.hosts[onto]
  if (host?.own.k3s?.role !== 'agent') return []
  return [
    mayTakeRole(host, 'server')
      ? finding('asks', createMessage('finding.restore-onto.agent', { host: host.name }), [onto])
      : finding(
          'fatal',
          createMessage('finding.role-limit', { host: host.name, limit: host.mayBe, role: 'server' }),
          [onto],
        ),
  ]
}

/** Returns the lost hosts that have k3s. */
const replacedHostsOf = (input: OntoInput): readonly HostId[] =>
  hostsLostByRestore(input).filter((id) => input.view.hosts[id]?.own.claim?.cluster === input.spec.cluster)

const lostAfter = (input: OntoInput): Pick<ResolvedConfig, 'lost'> => {
  const { resolved, now: at } = input
  // A release that doesn't know `onlyStops` uninstalls k3s, and must at least keep the volumes.
  const replaced = replacedHostsOf(input).map((id): [HostId, LostHost] => [
    id,
    { role: resolved.roles[id] ?? 'agent', at, keepsVolumes: true, onlyStops: true },
  ])
  const lost = { ...resolved.lost, ...Object.fromEntries(replaced) }
  return Object.keys(lost).length === 0 ? {} : { lost }
}

const checkReplacedHosts = (input: OntoInput): readonly Finding[] => {
  const { stops, runs } = Object.groupBy(replacedHostsOf(input), (id) =>
    isBelowFloor(input.view.hosts[id] ?? { capability: 0 }) ? 'runs' : 'stops',
  )
  const argsOf = (ids: readonly HostId[]) => ({
    hosts: formatNameList(ids.map((id) => hostNameOf(input, id)).toSorted()),
  })
  return [
    ...(stops ? [finding('note', createMessage('finding.replaced-hosts-stop', argsOf(stops)))] : []),
    ...(runs ? [finding('asks', createMessage('finding.replaced-hosts-run', argsOf(runs)))] : []),
  ]
}

/**
 * Completes the config that was resolved from {@link startRestoreOnto}. The other agents restart, because they
 * still point at the lost servers. The lost hosts become free hosts. One that returns is stopped, and keeps
 * its data, which may be newer than the backup.
 */
export const finishRestoreOnto = (
  input: OntoInput,
  { lost: _lost, ...resolved }: ResolvedConfig,
): { readonly resolved: ResolvedConfig; readonly findings: readonly Finding[] } => {
  const { resolved: before, onto, view } = input
  const gone = hostsLostByRestore(input)
    .map((id) => hostNameOf(input, id))
    .toSorted()
  const away = memberIdsOf(resolved).filter((id) => view.hosts[id]?.online.value === false)
  const host = hostNameOf(input, onto)
  return {
    resolved: {
      ...resolved,
      ...lostAfter(input),
      incarnation: Math.max(resolved.incarnation, nextIncarnationOf(input)),
      shared: (before.shared ?? 0) + 1,
    },
    findings: [
      ...(gone.length === 0
        ? []
        : [finding('note', createMessage('finding.restore-onto', { host, gone: gone.join(', ') }), [onto])]),
      ...checkReplacedHosts(input),
      ...checkFormerAgent(input),
      ...checkEndpoint(input, resolved),
      ...away.map((id) =>
        finding('note', createMessage('finding.restore-onto.away', { host: hostNameOf(input, id) }), [id]),
      ),
    ],
  }
}
