import { type PlanInput, quorumOf, type Rule, say, type Wait } from '@drover/protocol'
import { isOnEtcd } from '../servers/datastore.ts'
import { isReachable } from '../servers/facts.ts'
import { holdersOf } from '../servers/tolerance.ts'
import { LIMITS } from '../waits/wait.ts'
import { ruleResult } from './rule-result.ts'

/** Returns a wait if too few members vote and unreachable hosts have the missing votes, otherwise null. */
const lostQuorum = (input: PlanInput): Wait | null => {
  const holders = holdersOf(input)
  const away = holders.filter((server) => !isReachable(input, server))
  const [voters, quorum] = [holders.length, quorumOf(holders.length)]
  const voting = holders.filter(({ membership }) => membership === 'voter').length
  if (away.length === 0 || voting >= quorum) return null
  const { cluster } = input.spec
  return {
    key: `lost-quorum@${cluster}`,
    reason: say('wait.lost-quorum', { voting, voters, quorum }),
    on: away.map(({ id }) => id),
    endsWhen: say('wait.lost-quorum.ends', { cluster }),
    limit: LIMITS.lostQuorum,
    assume: { hosts: Object.fromEntries(away.map(({ id, own, heard }) => [id, { ...own, ...heard }])) },
  }
}

/** Reports the unreachable hosts that etcd needs for quorum. They are the root cause of any other wait. */
export const awaitQuorum: Rule = {
  independent: true,
  decide: (input) => {
    const lost = isOnEtcd(input) ? lostQuorum(input) : null
    return lost === null ? { kind: 'done' } : ruleResult([], [lost])
  },
}
