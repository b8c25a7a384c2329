// Decides when `network.followAddresses` moves hosts to their new addresses without an operator.
import { quorumOf, type Role } from '@drover/protocol'

/** A DHCP server that restarts, or two that compete, can give a host its old address back. */
export const STABLE_ADDRESS_MS = 120_000

export type MoveCandidate = {
  readonly name: string
  readonly role: Role
  /**
   * How long the host has been online with the same addresses, none of which is its node address. Null if the
   * host hasn't moved.
   */
  readonly movedForMs: number | null
  /** Its etcd member votes, by a fresh report. */
  readonly isVoting: boolean
}

/**
 * Returns the hosts to move now. One plan moves every host that has a new address, so all new addresses must
 * be stable first. On etcd, the servers that keep their address must form a quorum on their own.
 */
export const decideAddressMove = (
  members: readonly MoveCandidate[],
  isOnEtcd: boolean,
): readonly string[] => {
  const moved = members.filter(({ movedForMs }) => movedForMs !== null)
  const servers = members.filter(({ role }) => role === 'server')
  const staying = servers.filter(({ movedForMs, isVoting }) => movedForMs === null && isVoting)
  const hasQuorum = !isOnEtcd || staying.length >= quorumOf(servers.length)
  const isStable = moved.every(({ movedForMs }) => (movedForMs ?? 0) >= STABLE_ADDRESS_MS)
  return hasQuorum && isStable ? moved.map(({ name }) => name) : []
}
