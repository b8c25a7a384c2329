// Decides whether new addresses make a whole etcd cluster move.
import { type HostId, type HostView, nodeIpFromConfig, quorumOf, type ResolvedConfig } from '@drover/protocol'
import { isDropInChanged, isFirstServerBehindMove } from '../cluster-state/host-state.ts'
import { hasEtcdData } from '../cluster-state/datastore.ts'
import { serverIdsOf } from '../cluster-state/members.ts'
import { quorumInView, recordedVotersOf } from '../cluster-state/planned-quorum.ts'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'
import { isQuorumMoving, type Quorum } from '../../quorum/judge-quorum.ts'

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

/**
 * Some servers have been through a move or a restore that the database lacks, and too few confirm it. So that
 * no single host can cause a move, it is repeated only if most voters of the recorded incarnation have new
 * addresses.
 */
const mayRepeatMove = ({ previous, view }: Input, node: ResolvedConfig['node']): boolean => {
  const voters = recordedVotersOf({ view }, previous.incarnation) ?? serverIdsOf(previous.roles)
  const moved = voters.filter((id) => id !== null && previous.node[id]?.ip !== node[id]?.ip)
  return moved.length >= quorumOf(voters.length)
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
  if (input.quorum.incarnation > input.previous.incarnation) return mayRepeatMove(input, node)
  return isQuorumMoving(input.quorum, ({ host }) => host !== undefined && getsNewAddress(input, node, host))
}
