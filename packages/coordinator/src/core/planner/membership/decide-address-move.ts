// Decides when `network.followAddresses` moves hosts to their new addresses without an operator.
import type { HostId } from '@drover/protocol'
import type { Quorum } from '../../quorum/judge-quorum.ts'

/** A DHCP server that restarts, or two that compete, can give a host its old address back. */
export const STABLE_ADDRESS_MS = 120_000

export type MoveCandidate = {
  readonly id: HostId
  readonly name: string
  /**
   * How long the host has been online with the same addresses, none of which is its node address. Null if the
   * host hasn't moved.
   */
  readonly movedForMs: number | null
}

/**
 * Returns the hosts to move now. One plan moves every host that has a new address, so all new addresses must
 * be stable first. On etcd, the servers that keep their address must form a quorum on their own. `quorum` is
 * null on SQLite.
 */
export const decideAddressMove = (
  members: readonly MoveCandidate[],
  quorum: Pick<Quorum, 'voters' | 'needed'> | null,
): readonly string[] => {
  const moved = members.filter(({ movedForMs }) => movedForMs !== null)
  const staying = quorum?.voters.filter(
    ({ host, standing }) => standing === 'voting' && moved.every(({ id }) => id !== host),
  )
  const hasQuorum = (staying?.length ?? 0) >= (quorum?.needed ?? 0)
  const isStable = moved.every(({ movedForMs }) => (movedForMs ?? 0) >= STABLE_ADDRESS_MS)
  return hasQuorum && isStable ? moved.map(({ name }) => name) : []
}
