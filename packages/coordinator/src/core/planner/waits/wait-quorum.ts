import { type PlannerInput, quorumOf, createMessage, type Wait } from '@drover/protocol'
import { startedServers } from '../cluster-state/join-order.ts'
import type { Member } from '../cluster-state/members.ts'
import { WAIT_LIMITS_MS } from './wait.ts'

/** The members that aren't voting, and the code of the message that explains the wait. */
type MissingVotes = {
  readonly nonVoters: readonly Member[]
  readonly code: 'wait.quorum' | 'wait.quorum.leave'
}

/**
 * Builds the wait before a server is restarted or removed. Both take away an etcd vote, so all other members
 * must be voting first.
 */
export const waitForOtherVoters = (
  input: PlannerInput,
  server: Member,
  { nonVoters, code }: MissingVotes,
): Wait => {
  const voters = startedServers(input).length
  const args = {
    others: nonVoters.map(({ name }) => name).join(', '),
    left: voters - nonVoters.length - 1,
    voters,
    quorum: quorumOf(voters),
  }
  return {
    kind: 'quorum',
    key: `quorum@${server.id}`,
    reason: createMessage(code, args),
    on: [server.id],
    endsWhen: createMessage('wait.quorum.ends'),
    limit: WAIT_LIMITS_MS.quorum,
    assume: { hosts: Object.fromEntries(nonVoters.map(({ id }) => [id, { etcd: 'voter' as const }])) },
  }
}
