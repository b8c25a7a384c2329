import { compareNames, type HostId, type PlannerInput } from '@drover/protocol'
import { isLeaving, type Member, membersOf } from './members.ts'

/**
 * Compares servers by join order: as the spec lists them, otherwise by name. The stored resolved config has
 * no order.
 */
export const byJoinOrder =
  ({ spec }: Pick<PlannerInput, 'spec'>) =>
  (a: Pick<Member, 'name'>, b: Pick<Member, 'name'>): number => {
    const position = ({ name }: Pick<Member, 'name'>): number => spec.servers.names?.indexOf(name) ?? 0
    return position(a) - position(b) || compareNames(a.name, b.name)
  }

export const serversInJoinOrder = (input: PlannerInput): readonly Member[] =>
  membersOf(input, 'server').toSorted(byJoinOrder(input))

/** Returns the servers that hold cluster data or are joining. */
export const startedServers = (input: PlannerInput): readonly Member[] =>
  serversInJoinOrder(input).filter(({ membership }) => membership !== 'none')

/** Returns the started servers, other than this one, that aren't voting. */
export const otherNonVoters = (input: PlannerInput, id: HostId): readonly Member[] =>
  startedServers(input).filter((server) => server.id !== id && server.membership !== 'voter')

/**
 * Picks the server that promotes or removes the etcd member of `joiner`: the first server, or another voter
 * that isn't leaving. Its own etcd must be responding, because the change is made through it.
 */
export const pickEtcdChangeServer = (input: PlannerInput, joiner: HostId): Member | undefined => {
  const candidates = startedServers(input).filter(
    ({ id, membership, own }) =>
      id !== joiner && !isLeaving(input, id) && membership === 'voter' && own.etcd === 'voter',
  )
  return candidates.find(({ id }) => id === input.resolved.seed) ?? candidates[0]
}
