import { type HostId, type PlanInput, votes } from '@drover/protocol'
import { isOnEtcd } from './datastore.ts'
import { serversInTurn } from './in-turn.ts'
import { isLeaving, type Member, seedOf } from './members.ts'

/**
 * Returns the servers that can take a snapshot now, best first. On SQLite that is the first server, reachable
 * or not. On etcd it is every voter, with the leader last because it is the busiest.
 */
export const snapshotServers = (input: PlanInput): readonly Member[] => {
  const seed = seedOf(input)
  if (!isOnEtcd(input)) return seed === undefined ? [] : [seed]
  const leader = input.view.facts.leader?.value ?? null
  const able = serversInTurn(input).filter(({ membership, own }) => membership === 'voter' && votes(own.etcd))
  return [...able.filter(({ id }) => id !== leader), ...able.filter(({ id }) => id === leader)]
}

/** Returns a server's zero-based index among the remaining servers, in join order. */
export const placeOf = (input: PlanInput, id: HostId): number =>
  Math.max(
    0,
    serversInTurn(input)
      .filter((server) => !isLeaving(input, server.id))
      .findIndex((server) => server.id === id),
  )
