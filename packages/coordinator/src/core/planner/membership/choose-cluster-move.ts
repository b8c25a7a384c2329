// Decides whether new addresses make a whole etcd cluster move, and which server's data it continues from.
import {
  compareRaftPositions,
  createMessage,
  type Finding,
  formatNameList,
  type HostId,
  type HostView,
  K3S_LAYOUT,
  nodeIpFromConfig,
  quorumOf,
  type ResolvedConfig,
} from '@drover/protocol'
import { hasLostData, isDropInChanged, isFirstServerBehindMove } from '../cluster-state/host-state.ts'
import { serverIdsOf } from '../cluster-state/members.ts'
import { membershipOf } from '../cluster-state/membership.ts'
import { hostNameOf } from '../cluster-state/names.ts'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'
import { finding } from '../finding.ts'

type Input = Pick<ResolveInput, 'now' | 'view' | 'open'> & { readonly previous: ResolvedConfig }

const newestIncarnationOf = ({ previous, view }: Input): number =>
  Math.max(...serverIdsOf(previous.roles).map((id) => view.hosts[id]?.own.claim?.incarnation ?? 0))

/**
 * Returns the servers that may be members of the newest etcd cluster. Including a learner is harmless,
 * because any majority of the returned servers still overlaps every etcd quorum.
 */
const etcdMembersOf = (input: Input): readonly HostId[] => {
  const { previous, view } = input
  const servers = serverIdsOf(previous.roles)
  const incarnationOf = (id: HostId): number | undefined => view.hosts[id]?.own.claim?.incarnation
  const newest = newestIncarnationOf(input)
  return servers.filter((id) => {
    const host = view.hosts[id]
    return host?.online.value !== true
      ? (incarnationOf(id) ?? newest) === newest
      : incarnationOf(id) === newest &&
          (host.own.k3s?.datastore === 'etcd' || hasLostData({ resolved: previous }, host))
  })
}

/** A move that was cancelled has left servers stopped, and perhaps new addresses in their settings. */
const isMoveUnfinished = ({ previous, view }: Input): boolean =>
  previous.move !== undefined &&
  (view.hosts[previous.seed]?.own.claim?.incarnation ?? 0) < previous.incarnation &&
  !isFirstServerBehindMove({ resolved: previous, view })

/** True if only some servers have been through a move or restore that a restored database predates. */
const isIncarnationDisputed = (input: Input, members: readonly HostId[]): boolean =>
  newestIncarnationOf(input) > input.previous.incarnation &&
  members.length < serverIdsOf(input.previous.roles).length

/** No single host can cause a move: most servers must have new addresses, or agree on the incarnation. */
const mayRepeatMove = (
  previous: ResolvedConfig,
  node: ResolvedConfig['node'],
  members: readonly HostId[],
): boolean => {
  const servers = serverIdsOf(previous.roles)
  const moved = servers.filter((id) => previous.node[id]?.ip !== node[id]?.ip)
  return moved.length > 0 && Math.max(moved.length, members.length) >= quorumOf(servers.length)
}

const isOfflineWithoutData = ({ online, own }: HostView): boolean =>
  !online.value && own.k3s?.datastore !== 'etcd'

/** Returns etcd's members if those that keep their address have no quorum, and otherwise null. */
export const membersToMoveTogether = (
  input: Input,
  node: ResolvedConfig['node'],
): readonly HostId[] | null => {
  const { previous, view } = input
  if (previous.etcd === undefined) return null
  const members = etcdMembersOf(input)
  if (isMoveUnfinished(input)) return members
  // Their incarnation isn't accepted, so the move is repeated.
  if (isIncarnationDisputed(input, members)) return mayRepeatMove(previous, node, members) ? members : null
  const staying = members.filter((id) => {
    const host = view.hosts[id]
    // A server whose data was set aside has no member at the address that is left in its config.
    if (host === undefined || isOfflineWithoutData(host)) return true
    // Prefer the address in the host's own config, because the coordinator's database may predate an earlier
    // move.
    const configured = isDropInChanged(host) ? null : nodeIpFromConfig(host.own.config?.text ?? '')
    return (configured ?? previous.node[id]?.ip) === node[id]?.ip
  })
  if (staying.length === members.length) return null
  // A server whose Drover agent is disconnected still counts, as long as some server that keeps its address
  // votes.
  const isVoting = staying.some((id) => membershipOf({ ...input, resolved: previous }, id) === 'voter')
  const left = staying.filter((id) => isVoting || view.hosts[id]?.online.value === true)
  return left.length < quorumOf(members.length) ? members : null
}

export type ClusterMove = {
  /** Null if too few servers can take part. */
  readonly fields: Pick<ResolvedConfig, 'seed' | 'incarnation' | 'move'> | null
  readonly findings: readonly Finding[]
}

/** Returns the servers that have joined since a move that a restored database predates. They have votes too. */
const unrecordedServersOf = (input: ResolveInput & Input): readonly HostId[] => {
  const { previous, view, spec } = input
  const newest = newestIncarnationOf(input)
  if (newest <= previous.incarnation) return []
  return Object.entries(view.hosts)
    .filter(([, { own }]) => own.claim?.cluster === spec.cluster && own.claim.incarnation === newest)
    .filter(([id, { own }]) => own.k3s?.datastore === 'etcd' && previous.roles[id as HostId] !== 'server')
    .map(([id]) => id as HostId)
}

const refuseMinority = (
  input: ResolveInput,
  members: readonly HostId[],
  known: readonly HostId[],
): ClusterMove => {
  const missing = members.filter((id) => !known.includes(id))
  const reasons = missing.map((id) => {
    const reason = input.etcdLogs?.[id]
    if (typeof reason === 'string') return reason
    if (input.previous?.roles[id] !== 'server')
      return `${hostNameOf(input, id)} is no server in the coordinator's database`
    return `${hostNameOf(input, id)} is ${reason === undefined ? 'unreachable' : 'leaving the cluster'}`
  })
  const servers = serverIdsOf(input.previous?.roles ?? {})
  const onto = known[0] ?? servers.find((id) => input.view.hosts[id]?.online.value === true)
  const message = createMessage('finding.move-minority', {
    cluster: input.spec.cluster,
    have: known.length,
    servers: members.length,
    quorum: quorumOf(members.length),
    why: reasons.toSorted().join('; '),
    onto: onto === undefined ? 'HOST' : hostNameOf(input, onto),
  })
  return { fields: null, findings: [finding('fatal', message, missing)] }
}

/**
 * Chooses the server that the moved cluster continues from: the one with the newest etcd log among a majority
 * of the members. The first server wins a tie. A leaving server is never chosen, so it counts towards that
 * majority only if its log is no newer. Returns null if the cluster needn't move.
 */
export const chooseClusterMove = (
  input: ResolveInput,
  node: ResolvedConfig['node'],
  leaving: ReadonlySet<HostId>,
): ClusterMove | null => {
  const { previous, etcdLogs } = input
  if (previous === null || etcdLogs === undefined) return null
  const recorded = membersToMoveTogether({ ...input, previous }, node)
  if (recorded === null) return null
  const members = [...recorded, ...unrecordedServersOf({ ...input, previous })]
  const logs = members.flatMap((id) => (typeof etcdLogs[id] === 'object' ? [{ id, log: etcdLogs[id] }] : []))
  const [newest] = logs
    .filter(({ id }) => !leaving.has(id))
    .toSorted(
      (a, b) =>
        compareRaftPositions(b.log, a.log) || Number(b.id === previous.seed) - Number(a.id === previous.seed),
    )
  const servers = logs
    .filter(({ log }) => newest !== undefined && compareRaftPositions(log, newest.log) <= 0)
    .map(({ id }) => id)
  if (newest === undefined || servers.length < quorumOf(members.length))
    return refuseMinority(input, members, servers)
  // A server that already had this number would count as moved.
  const incarnation = Math.max(input.incarnation, newestIncarnationOf({ ...input, previous })) + 1
  const summary = createMessage('finding.move', {
    cluster: input.spec.cluster,
    hosts: formatNameList(servers.map((id) => hostNameOf(input, id))),
    seed: hostNameOf(input, newest.id),
    folder: `${K3S_LAYOUT.data}/server/db.before-${String(incarnation)}`,
  })
  const late = members
    .filter((id) => input.view.hosts[id]?.online.value !== true)
    .map((id) => finding('note', createMessage('finding.move-late', { host: hostNameOf(input, id) }), [id]))
  return {
    fields: { seed: newest.id, incarnation, move: { servers, log: newest.log } },
    findings: [finding('asks', summary, servers), ...late],
  }
}
