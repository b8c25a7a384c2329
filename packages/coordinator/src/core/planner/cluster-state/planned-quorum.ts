import { type HostId, isK3sRunning, type PlannerInput } from '@drover/protocol'
import { judgeQuorum, type Quorum, type ServerReport } from '../../quorum/judge-quorum.ts'
import { hasLostData, incarnationOf } from './host-state.ts'
import { type Member, membersOf } from './members.ts'

const k3sStateOf = (input: PlannerInput, server: Member): ServerReport['k3s'] => {
  if (server.membership === 'voter') return 'voting'
  if (!server.online.value || server.membership === 'late') return 'offline'
  if (hasLostData(input, server)) return 'unfit'
  return isK3sRunning(server.own.k3s) ? 'starting' : 'down'
}

const judge = (input: PlannerInput): Quorum => {
  const servers = membersOf(input, 'server')
  const newest = Math.max(0, ...servers.map(incarnationOf))
  const reportOf = (server: Member): ServerReport => {
    const { id, membership, own } = server
    const hasRun = own.k3s?.role === 'server' && own.k3s.wasActive
    return {
      id,
      k3s: k3sStateOf(input, server),
      // Only a server of the current incarnation has this membership.
      incarnation: membership === 'voter' ? newest : (own.claim?.incarnation ?? newest),
      // The plan decides which servers move.
      hasMoved: false,
      isJoining: !hasRun && membership !== 'late' && !hasLostData(input, server),
      isEmpty: !isK3sRunning(own.k3s) && own.k3s?.datastore === undefined,
      isOnSqlite: own.k3s?.datastore === 'sqlite',
    }
  }
  // A preview predicts `listed`. While etcd is down, no server has that, and their records decide.
  const recorded = recordedVotersOf(input, newest)
  const isKnown = recorded !== undefined || servers.some(({ external }) => external.listed !== undefined)
  const members = servers
    .filter(
      ({ id, membership, external: { listed } }) =>
        membership === 'voter' || (listed === undefined ? recorded?.includes(id) : listed === 'voter'),
    )
    .map(({ id }) => ({ host: id, isLearner: false, isReached: false }))
  const seenAt = input.view.facts.voters?.seenAt ?? input.now
  return judgeQuorum(servers.map(reportOf), isKnown ? { seenAt, incarnation: newest, members } : null)
}

/** Returns etcd's voters in an incarnation, or undefined if no server knows them. */
export const recordedVotersOf = (
  { view }: Pick<PlannerInput, 'view'>,
  incarnation: number,
): readonly (HostId | null)[] | undefined =>
  view.facts.voters?.value.find((list) => list.incarnation === incarnation)?.hosts

const CACHE = new WeakMap<PlannerInput, Quorum>()

/** Judges the quorum from the planner's view of the servers, which in a preview has the predicted facts. */
export const quorumInView = (input: PlannerInput): Quorum => CACHE.getOrInsertComputed(input, judge)
