// Decides when `network.followAddresses` moves hosts to their new addresses without an operator.
import { quorumOf, type Role } from '@drover/protocol'

/** A DHCP server that restarts, or two that compete, can give a host its old address back. */
export const STABLE_ADDRESS_MS = 120_000

export type MoveCandidate = {
  readonly name: string
  readonly role: Role
  /** For how long it has been online with the same addresses, none of them its node address. Null: not moved. */
  readonly movedForMs: number | null
  /** Its etcd member votes, by a fresh report. */
  readonly isVoting: boolean
}

/**
 * Returns the hosts to move now. One plan moves every host that has a new address, so it waits for all of
 * them. On etcd, the servers that stay must have a quorum without the others.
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
