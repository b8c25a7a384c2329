// Brings a restored database's record of a cluster up to what most of its servers confirm: the members, their
// addresses and the incarnation. The spec is never taken from a host, and no single host changes anything,
// unless it is the only server.
import {
  type HostId,
  isVotingMember,
  type LostHost,
  nodeIpFromConfig,
  nodeNameFromConfig,
  quorumOf,
  type ResolvedConfig,
  type Role,
} from '@drover/protocol'
import { renumberSpec } from '../addresses/renumber-spec.ts'
import { incarnationOf, isDropInChanged } from '../cluster-state/host-state.ts'
import { serverIdsOf } from '../cluster-state/members.ts'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'
import { isAssignable, mayTakeRole, roleCandidatesOf } from '../cluster-state/role-candidate.ts'
import { resolveConfig } from './resolve-config.ts'

/** The newest list of a cluster's voters that a recorded server has. On SQLite, it is that server. */
export type Testimony = {
  readonly incarnation: number
  readonly voters: readonly { readonly host: HostId | undefined; readonly ip: string }[]
  /** The connected voters that have this very list, each with the Nodes' addresses as it sees them. */
  readonly witnesses: readonly { readonly id: HostId; readonly nodes: ReadonlyMap<string, string> }[]
}

type Input = ResolveInput & { readonly previous: ResolvedConfig }

/** A host at the address that both its own settings and the servers give it. */
type Member = { readonly id: HostId; readonly role: Role; readonly node: ResolvedConfig['node'][HostId] }

/** Returns the corrected record and the hosts that it is about, or null if nothing is to be corrected. */
export const confirmRecord = (
  input: Input,
  testimony: Testimony,
): { readonly resolved: ResolvedConfig; readonly hosts: readonly HostId[] } | null => {
  const { previous, view, now } = input
  if (testimony.incarnation < previous.incarnation || !isConfirmed(input, testimony)) return null
  const members = confirmedMembersOf(input, testimony)
  const joined = members.filter(({ id, role }) => previous.roles[id] !== role)
  const moved = followsSpec(input)
    ? members.filter(({ id }) => previous.roles[id] !== undefined && hasLeftAddress(input, id))
    : []
  const isRestored = testimony.incarnation > previous.incarnation
  if (joined.length === 0 && moved.length === 0 && !isRestored) return null

  // A server that etcd lacks may have yet to join, so it goes only if another has taken its place.
  const replaced = serverIdsOf(previous.roles)
    .filter((id) => !isVoter(testimony, id) && previous.lost?.[id] === undefined)
    .toSorted((a, b) => Number(view.hosts[a]?.online.value) - Number(view.hosts[b]?.online.value))
    .slice(0, joined.filter(({ role }) => role === 'server').length)
  // As after a repair, such a host loses its k3s if it returns, but no volume.
  const lost = replaced
    .filter((id) => view.hosts[id]?.online.value !== true || view.hosts[id].own.claim !== null)
    .map((id): [HostId, LostHost] => [id, { role: 'server', at: now, unasked: true }])

  const changed = [...joined, ...moved]
  const roles: Readonly<Record<string, Role>> = {
    ...previous.roles,
    ...Object.fromEntries(joined.map(({ id, role }) => [id, role])),
  }
  const { leaving: wereLeaving = [], move: _move, ...others } = previous
  const leaving = wereLeaving.filter((id) => !replaced.includes(id))
  const record: ResolvedConfig = {
    ...others,
    ...(!isRestored && previous.move && { move: previous.move }),
    incarnation: testimony.incarnation,
    seed: isRestored || replaced.includes(previous.seed) ? confirmedSeedOf(input, testimony) : previous.seed,
    roles: Object.fromEntries(Object.entries(roles).filter(([id]) => !replaced.includes(id as HostId))),
    node: { ...previous.node, ...Object.fromEntries(changed.map(({ id, node }) => [id, node])) },
    ...(leaving.length > 0 && { leaving }),
    ...(lost.length > 0 && { lost: { ...previous.lost, ...Object.fromEntries(lost) } }),
  }
  const ids = changed.map(({ id }) => id)
  const restored = isRestored ? testimony.witnesses.map(({ id }) => id) : []
  return {
    resolved: withChoicesFor(input, record, ids),
    hosts: [...new Set([...ids, ...replaced, ...restored])],
  }
}

const isVoter = ({ voters }: Testimony, id: HostId): boolean => voters.some(({ host }) => host === id)

/**
 * The witnesses must be most of the list's voters, and as many as most of the recorded servers. A server that
 * is declared lost, or says that it is none any more, doesn't count. One that votes elsewhere disputes the
 * list.
 */
const isConfirmed = ({ previous, view }: Input, testimony: Testimony): boolean => {
  const { voters, witnesses } = testimony
  const recorded = serverIdsOf(previous.roles).filter((id) => {
    const host = view.hosts[id]
    const isNoServer = host?.online.value === true && host.own.k3s?.role !== 'server'
    return previous.lost?.[id] === undefined && !isNoServer
  })
  const votesElsewhere = (id: HostId): boolean => {
    const host = view.hosts[id]
    return host?.online.value === true && isVotingMember(host.own.etcd) && !isVoter(testimony, id)
  }
  return (
    witnesses.length >= quorumOf(Math.max(voters.length, recorded.length)) && !recorded.some(votesElsewhere)
  )
}

/** Hosts that a change is taking out of the cluster are left to that change. */
const confirmedMembersOf = (input: Input, testimony: Testimony): readonly Member[] => {
  const { previous, view, spec } = input
  const { voters, witnesses, incarnation } = testimony
  const hasNodeAt = (name: string, ip: string): boolean =>
    witnesses.filter(({ nodes }) => nodes.get(name) === ip).length >= quorumOf(voters.length)
  return roleCandidatesOf(view).flatMap((candidate): Member | [] => {
    const { id, host } = candidate
    const { own, measured } = host
    const ip = isDropInChanged(host) ? null : nodeIpFromConfig(own.config?.text ?? '')
    const iface = measured?.value.addresses.find((one) => one.ip === ip)?.iface
    const role = own.k3s?.wasActive === true ? own.k3s.role : undefined
    if (ip === null || role === undefined || own.claim?.cluster !== spec.cluster) return []
    if (incarnationOf(host) !== incarnation || previous.leaving?.includes(id) === true) return []
    if (!host.online.value || !isAssignable(input, candidate) || !mayTakeRole(host, role)) return []
    // A reinstalled host has another's Node, and takes its name only with `drover replace host`.
    const name = previous.node[id]?.name ?? host.name
    if ((nodeNameFromConfig(own.config?.text ?? '') ?? name) !== name) return []
    const isConfirmedHere =
      role === 'server'
        ? voters.some((voter) => voter.host === id && voter.ip === ip)
        : previous.roles[id] !== 'server' && hasNodeAt(name, ip)
    // A host that has lost this address too is recorded with it, and moves like any other.
    const node = { ...previous.node[id], ip, iface: iface ?? measured?.value.defaultInterface ?? '' }
    return isConfirmedHere ? { id, role, node } : []
  })
}

/** If a host still has its recorded address, or lacks the one in its settings, the record may be the newer. */
const hasLeftAddress = ({ previous, view }: Input, id: HostId): boolean => {
  const { own, measured } = view.hosts[id] ?? {}
  const has = (ip: unknown): boolean => measured?.value.addresses.some((one) => one.ip === ip) === true
  return has(nodeIpFromConfig(own?.config?.text ?? '')) && !has(previous.node[id]?.ip)
}

/** If addresses in the spec must change with the hosts', the move waits for a plan, which changes both. */
const followsSpec = ({ spec, previous, view, now }: Input): boolean =>
  renumberSpec({ spec, approved: spec, previous, view, now }).findings.length === 0

/** The first server never joins another, so it has to have the data. */
const confirmedSeedOf = ({ previous, view }: Input, { witnesses }: Testimony): HostId => {
  const ids = witnesses.map(({ id }) => id)
  const named = ids.map((id) => view.hosts[id]?.own.claim?.seed)
  return (
    [...named, previous.seed].find((id) => id !== undefined && ids.includes(id)) ?? ids[0] ?? previous.seed
  )
}

/** Adds what a plan would have derived for these hosts. All other choices stay as they were approved. */
const withChoicesFor = (input: Input, record: ResolvedConfig, changed: readonly HostId[]): ResolvedConfig => {
  const { resolved: derived } = resolveConfig({
    ...input,
    previous: record,
    incarnation: record.incarnation,
    followsAddresses: undefined,
    unasked: true,
  })
  type ByHost<T> = Readonly<Record<HostId, T>>
  const merge = <T>(approved: ByHost<T> = {}, fresh: ByHost<T> = {}): ByHost<T> =>
    Object.fromEntries(
      (Object.keys(record.roles) as HostId[]).flatMap((id) => {
        const value = (changed.includes(id) ? fresh[id] : undefined) ?? approved[id]
        return value === undefined ? [] : [[id, value]]
      }),
    )
  const { firewall, external, memoryReserves, gpus, seed, shared = 0 } = record
  const hasFirstServerMoved = changed.includes(seed) && seed === input.previous.seed
  return {
    ...record,
    node: merge(record.node, derived.node),
    apiEndpoint: derived.apiEndpoint,
    ...(hasFirstServerMoved && { shared: shared + 1 }),
    ...(firewall && {
      firewall: { ...firewall, ...derived.firewall, hosts: merge(firewall.hosts, derived.firewall?.hosts) },
    }),
    ...(external && { external: merge(external, derived.external) }),
    ...(memoryReserves && { memoryReserves: merge(memoryReserves, derived.memoryReserves) }),
    ...((gpus ?? derived.gpus) && { gpus: merge(gpus, derived.gpus) }),
  }
}
