import { type HostId, type PlannerInput, quorumOf } from '@drover/protocol'
import type { Membership } from './membership.ts'
import { type Member, membersOf } from './members.ts'

/** How many servers run, how many vote, and how many may fail before the API goes down. */
export type FaultTolerance = { readonly members: number; readonly voters: number; readonly tolerates: number }

/** A server that holds data counts towards quorum even while it is down, as long as etcd lists it. */
const HOLDS_DATA: readonly Membership[] = ['voter', 'late', 'silent', 'stopped']

/** Returns the servers that count towards etcd's quorum, whether or not they are voting now. */
export const quorumMembersOf = (input: PlannerInput): readonly Member[] =>
  membersOf(input, 'server').filter(
    ({ membership, external }) => HOLDS_DATA.includes(membership) || external.listed === 'voter',
  )

/** The cluster tolerates as many failures as it has voters beyond quorum. A single server tolerates none. */
export const faultToleranceOf = (input: PlannerInput): FaultTolerance => {
  const servers = membersOf(input, 'server')
  const holders = quorumMembersOf(input).length
  const voters = servers.filter(({ membership }) => membership === 'voter').length
  return {
    members: servers.filter(({ own }) => own.k3s?.state === 'active' && own.k3s.role === 'server').length,
    voters,
    tolerates: Math.max(0, voters - quorumOf(holders)),
  }
}

/** Returns the servers that hold data but aren't reported as voting. Empty if etcd has lost quorum. */
export const nonVotersOf = (input: PlannerInput): ReadonlySet<HostId> => {
  const holders = quorumMembersOf(input)
  const nonVoters = holders.filter(({ membership }) => membership !== 'voter')
  const hasQuorum = holders.length - nonVoters.length >= quorumOf(holders.length)
  return new Set(hasQuorum ? nonVoters.map(({ id }) => id) : [])
}
