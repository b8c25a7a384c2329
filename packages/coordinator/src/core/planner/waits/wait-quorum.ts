import { type PlanInput, quorumOf, say, type Wait } from '@drover/protocol'
import { startedServers } from '../servers/in-turn.ts'
import type { Member } from '../servers/members.ts'
import { LIMITS } from './wait.ts'

/** The members that aren't voting, and the code of the message that explains the wait. */
type Missing = { readonly silent: readonly Member[]; readonly code: 'wait.quorum' | 'wait.quorum.leave' }

/**
 * A restart removes a vote briefly and a removal does so permanently, so both wait until all other members
 * vote.
 */
export const waitQuorum = (input: PlanInput, server: Member, { silent, code }: Missing): Wait => {
  const voters = startedServers(input).length
  const args = {
    others: silent.map(({ name }) => name).join(', '),
    left: voters - silent.length - 1,
    voters,
    quorum: quorumOf(voters),
  }
  return {
    key: `quorum@${server.id}`,
    reason: say(code, args),
    on: [server.id],
    endsWhen: say('wait.quorum.ends'),
    limit: LIMITS.quorum,
    assume: { hosts: Object.fromEntries(silent.map(({ id }) => [id, { etcd: 'voter' as const }])) },
  }
}
