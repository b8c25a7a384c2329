// Decides whether new addresses make a whole etcd cluster move.
import { type HostId, type HostView, nodeIpFromConfig, quorumOf, type ResolvedConfig } from '@drover/protocol'
import { incarnationOf, isDropInChanged, isFirstServerBehindMove } from '../cluster-state/host-state.ts'
import { hasEtcdData } from '../cluster-state/datastore.ts'
import { serverIdsOf } from '../cluster-state/members.ts'
import { quorumInView } from '../cluster-state/planned-quorum.ts'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'
import { hasVote, isQuorumMoving, type Quorum } from '../../quorum/judge-quorum.ts'

type Input = Pick<ResolveInput, 'view'> & { readonly previous: ResolvedConfig; readonly quorum: Quorum }

export const withQuorum = (input: ResolveInput, previous: ResolvedConfig): ResolveInput & Input => ({
  ...input,
  previous,
  quorum: input.quorum ?? quorumInView({ ...input, resolved: previous }),
})

/** A move that was cancelled has left servers stopped, and perhaps new addresses in their settings. */
const isMoveUnfinished = ({ previous, view }: Input): boolean =>
  previous.move !== undefined &&
  (view.hosts[previous.seed]?.own.claim?.incarnation ?? 0) < previous.incarnation &&
  !isFirstServerBehindMove({ resolved: previous, view })

/** Returns the servers that have been through the newest restore or move. An offline one may be listed since. */
const currentServersOf = ({ previous, view, quorum }: Input): readonly HostId[] =>
  serverIdsOf(previous.roles).filter((id) =>
    view.hosts[id]?.online.value === true || quorum.listedAt === null
      ? incarnationOf(view.hosts[id]) === quorum.incarnation
      : hasVote(quorum, id),
  )

/** True if only some servers have been through a move or restore that a restored database predates. */
const isIncarnationDisputed = (input: Input): boolean =>
  input.quorum.incarnation > input.previous.incarnation &&
  currentServersOf(input).length < serverIdsOf(input.previous.roles).length

/** No single host can cause a move: most servers must have new addresses, or agree on the incarnation. */
const mayRepeatMove = (input: Input, node: ResolvedConfig['node']): boolean => {
  const servers = serverIdsOf(input.previous.roles)
  const moved = servers.filter((id) => input.previous.node[id]?.ip !== node[id]?.ip)
  return (
    moved.length > 0 && Math.max(moved.length, currentServersOf(input).length) >= quorumOf(servers.length)
  )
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

/** True if the members that keep their address have no quorum. */
export const mustClusterMove = (input: Input, node: ResolvedConfig['node']): boolean => {
  if (!hasEtcdData(input.previous, input.view)) return false
  if (isMoveUnfinished(input)) return true
  // An incarnation that etcd's members don't all confirm is never adopted, so the move is repeated.
  if (isIncarnationDisputed(input)) return mayRepeatMove(input, node)
  return isQuorumMoving(input.quorum, ({ host }) => host !== undefined && getsNewAddress(input, node, host))
}
