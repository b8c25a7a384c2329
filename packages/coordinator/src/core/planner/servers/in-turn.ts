import { byName, type HostId, type PlanInput } from '@drover/protocol'
import { isLeaving, type Member, membersOf } from './members.ts'

/**
 * Compares servers by join order: as the spec lists them, otherwise by name. The stored resolved config has
 * no order.
 */
export const byTurn =
  ({ spec }: Pick<PlanInput, 'spec'>) =>
  (a: Pick<Member, 'name'>, b: Pick<Member, 'name'>): number => {
    const turn = ({ name }: Pick<Member, 'name'>): number => spec.servers.names?.indexOf(name) ?? 0
    return turn(a) - turn(b) || byName(a.name, b.name)
  }

export const serversInTurn = (input: PlanInput): readonly Member[] =>
  membersOf(input, 'server').toSorted(byTurn(input))

/** Returns the servers that hold cluster data or are joining. */
export const startedServers = (input: PlanInput): readonly Member[] =>
  serversInTurn(input).filter(({ membership }) => membership !== 'none')

/** Returns the started servers, other than this one, that aren't voting. */
export const votelessBeside = (input: PlanInput, id: HostId): readonly Member[] =>
  startedServers(input).filter((server) => server.id !== id && server.membership !== 'voter')

/**
 * Picks the server that promotes or removes another's etcd member: the first server, or another remaining
 * voter. Its own etcd must be responding, because it makes the change.
 */
export const promoterOf = (input: PlanInput, joiner: HostId): Member | undefined => {
  const able = startedServers(input).filter(
    ({ id, membership, own }) =>
      id !== joiner && !isLeaving(input, id) && membership === 'voter' && own.etcd === 'voter',
  )
  return able.find(({ id }) => id === input.settled.seed) ?? able[0]
}
