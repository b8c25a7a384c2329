// Decides whether new addresses make a whole etcd cluster move, and which servers are its members.
import { type HostId, type HostView, nodeIpFromConfig, quorumOf, type ResolvedConfig } from '@drover/protocol'
import { hasLostData, isDropInChanged, isFirstServerBehindMove } from '../cluster-state/host-state.ts'
import { serverIdsOf } from '../cluster-state/members.ts'
import { quorumInView } from '../cluster-state/planned-quorum.ts'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'
import { isQuorumMoving } from '../../quorum/judge-quorum.ts'

type Input = Pick<ResolveInput, 'view' | 'memberList'> & { readonly previous: ResolvedConfig }

export const newestIncarnationOf = ({ previous, view }: Input): number =>
  Math.max(...serverIdsOf(previous.roles).map((id) => view.hosts[id]?.own.claim?.incarnation ?? 0))

/**
 * Returns the servers that may be members of the newest etcd cluster. Including a learner is harmless, and so
 * is a list that lacks the last join: any majority of the returned servers still overlaps every etcd quorum.
 */
const etcdMembersOf = (input: Input): readonly HostId[] => {
  const { previous, view } = input
  const servers = serverIdsOf(previous.roles)
  const incarnationOf = (id: HostId): number | undefined => view.hosts[id]?.own.claim?.incarnation
  const newest = newestIncarnationOf(input)
  const { listedAt, voters } = quorumInView(previous, view, input.memberList ?? null)
  const hasData = (host: HostView): boolean =>
    host.own.k3s?.datastore === 'etcd' || hasLostData({ resolved: previous }, host)
  const mayBeListed = (id: HostId): boolean =>
    listedAt === null ? (incarnationOf(id) ?? newest) === newest : voters.some(({ host }) => host === id)
  return servers.filter((id) => {
    const host = view.hosts[id]
    if (host === undefined) return mayBeListed(id)
    return (incarnationOf(id) === newest && hasData(host)) || (!host.online.value && mayBeListed(id))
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

const configuredIpOf = (host: HostView): string | null =>
  isDropInChanged(host) ? null : nodeIpFromConfig(host.own.config?.text ?? '')

/** Prefers the address in the host's own config, because the database may predate an earlier move. */
const getsNewAddress = ({ previous, view }: Input, node: ResolvedConfig['node'], id: HostId): boolean => {
  const host = view.hosts[id]
  // A server whose data was set aside has no member at the address that is left in its config.
  if (host === undefined || (!host.online.value && host.own.k3s?.datastore !== 'etcd')) return false
  return (configuredIpOf(host) ?? previous.node[id]?.ip) !== node[id]?.ip
}

/** Returns etcd's members if those that keep their address have no quorum, and otherwise null. */
export const membersToMoveTogether = (
  input: Input,
  node: ResolvedConfig['node'],
): readonly HostId[] | null => {
  const { previous, view } = input
  if (previous.etcd === undefined) return null
  const members = etcdMembersOf(input)
  if (isMoveUnfinished(input)) return members
  // An incarnation that only some servers report is never adopted, so the move is repeated.
  if (isIncarnationDisputed(input, members)) return mayRepeatMove(previous, node, members) ? members : null
  const quorum = quorumInView(previous, view, input.memberList ?? null)
  return isQuorumMoving(quorum, ({ host }) => host !== undefined && getsNewAddress(input, node, host))
    ? members
    : null
}

/**
 * Returns the servers that have joined since a move that a restored database predates. They have votes too.
 * Only hosts in the plan's view are found.
 */
export const unrecordedServersOf = (input: ResolveInput & Input): readonly HostId[] => {
  const { previous, view, spec } = input
  const newest = newestIncarnationOf(input)
  if (newest <= previous.incarnation) return []
  return Object.entries(view.hosts)
    .filter(([, { own }]) => own.claim?.cluster === spec.cluster && own.claim.incarnation === newest)
    .filter(([id, { own }]) => own.k3s?.datastore === 'etcd' && previous.roles[id as HostId] !== 'server')
    .map(([id]) => id as HostId)
}
