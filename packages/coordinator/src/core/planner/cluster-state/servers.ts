import { type HostId, type PlannerInput, type ResolvedConfig } from '@drover/protocol'
import { countVoters, hasVote } from '../../quorum/judge-quorum.ts'
import { isLeaving, type Member, membersOf, serverIdsOf } from './members.ts'
import { isUnlisted } from './confirmed-servers.ts'
import { isFactFresh, isReachable } from './freshness.ts'
import { membershipOf } from './membership.ts'
import { quorumInView } from './planned-quorum.ts'
import type { ResolveInput } from './resolve-input.ts'

/** Returns the servers that hold cluster data or are joining. */
export const startedServers = (input: PlannerInput): readonly Member[] =>
  membersOf(input, 'server').filter(({ membership }) => membership !== 'none')

/** Returns the servers that stay, are reachable and run k3s. */
export const availableServersOf = (input: PlannerInput): readonly Member[] =>
  startedServers(input).filter(
    (server) =>
      !isLeaving(input, server.id) && isReachable(input, server) && server.own.k3s?.state === 'active',
  )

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

/** True if a server's `/readyz` recently returned ok. */
export const isApiUp = (input: PlannerInput): boolean =>
  input.view.facts.api?.value === 'up' && isFactFresh(input.view.facts.api, input.now)

/**
 * Returns the server to use for cluster-wide steps: the first server, or the next started one if that is
 * unreachable.
 */
export const preferredServerOf = (input: PlannerInput, firstServer: Member): Member =>
  [firstServer, ...startedServers(input)].find((server) => isReachable(input, server)) ?? firstServer

/** How many servers run, how many vote, and how many may fail before the API goes down. */
type FaultTolerance = { readonly members: number; readonly voters: number; readonly tolerates: number }

/** Returns the servers that count towards etcd's quorum, whether or not they are voting now. */
export const quorumMembersOf = (input: PlannerInput): readonly Member[] =>
  membersOf(input, 'server').filter(({ id }) => hasVote(quorumInView(input), id))

/** Returns how many servers vote now, how many have a vote, and how many votes it takes. */
export const votesOf = (input: PlannerInput) => {
  const quorum = quorumInView(input)
  return { voting: countVoters(quorum, 'voting'), voters: quorum.voters.length, quorum: quorum.needed }
}

/** The cluster tolerates as many failures as it has voters beyond quorum. A single server tolerates none. */
export const faultToleranceOf = (input: PlannerInput): FaultTolerance => {
  const { voting, quorum } = votesOf(input)
  const running = membersOf(input, 'server').filter(
    ({ own: { k3s } }) => k3s?.state === 'active' && k3s.role === 'server',
  )
  return { members: running.length, voters: voting, tolerates: Math.max(0, voting - quorum) }
}

/** Returns the servers that have a vote but aren't reported as voting. Empty if etcd has lost quorum. */
export const nonVotersOf = (input: PlannerInput): ReadonlySet<HostId> => {
  const { voting, quorum } = votesOf(input)
  const nonVoters = quorumMembersOf(input).filter(({ membership }) => membership !== 'voter')
  return new Set(voting >= quorum ? nonVoters.map(({ id }) => id) : [])
}

/** The existing servers that stay, and those of them that vote now. */
type RemainingServers = { readonly stay: readonly HostId[]; readonly voting: readonly HostId[] }

/** Returns the existing servers that remain once the leaving ones are gone. */
export const remainingServersOf = (
  input: ResolveInput,
  { roles, leaving = [] }: Pick<ResolvedConfig, 'roles' | 'leaving'>,
): RemainingServers => {
  const { view, previous } = input
  const stay = serverIdsOf(roles).filter(
    (id) =>
      !leaving.includes(id) &&
      previous?.roles[id] === 'server' &&
      view.hosts[id]?.own.k3s?.wasActive !== false &&
      !isUnlisted(input, id),
  )
  const observation = previous === null ? null : { ...input, resolved: previous }
  return {
    stay,
    voting: stay.filter((id) => observation !== null && membershipOf(observation, id) === 'voter'),
  }
}

/**
 * True once any server of a previously approved plan may have written to its datastore. From then on, choices
 * that must be made before the first start can't change.
 */
export const hasClusterEverStarted = (
  { view }: Pick<ResolveInput, 'view'>,
  { roles }: ResolvedConfig,
): boolean =>
  serverIdsOf(roles).some((id) => {
    const host = view.hosts[id]
    if (host === undefined || host.seenAt === null) return true
    const { k3s } = host.own
    return k3s !== null && (k3s.wasActive || k3s.state !== 'stopped')
  })
