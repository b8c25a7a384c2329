import { type HostId, type PlannerInput, isVotingMember } from '@drover/protocol'
import { isOnEtcd } from '../cluster-state/datastore.ts'
import { serversInJoinOrder } from '../cluster-state/join-order.ts'
import { isLeaving, type Member, firstServerOf } from '../cluster-state/members.ts'
import { nextRoleOf } from '../cluster-state/role-changes.ts'

/**
 * Returns the servers that can take a snapshot now, best first. On SQLite that is the first server, reachable
 * or not. On etcd it is every voter that Drover manages, with the leader last because it is the busiest.
 */
export const snapshotCapableServers = (input: PlannerInput): readonly Member[] => {
  const firstServer = firstServerOf(input)
  if (!isOnEtcd(input)) return firstServer === undefined ? [] : [firstServer]
  const leader = input.view.facts.leader?.value ?? null
  const voters = serversInJoinOrder(input).filter(
    ({ membership, own }) => membership === 'voter' && isVotingMember(own.etcd) && own.claim !== null,
  )
  return [...voters.filter(({ id }) => id !== leader), ...voters.filter(({ id }) => id === leader)]
}

/** Returns a server's zero-based index among the remaining servers, in join order. */
export const serverIndexOf = (input: PlannerInput, id: HostId): number =>
  Math.max(
    0,
    serversInJoinOrder(input)
      .filter((server) => !isLeaving(input, server.id) && nextRoleOf(input.resolved, server.id) === undefined)
      .findIndex((server) => server.id === id),
  )
