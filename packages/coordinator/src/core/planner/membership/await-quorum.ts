import { createMessage, type PlannerInput, quorumOf, type Rule, type Wait } from '@drover/protocol'
import { isOnEtcd } from '../cluster-state/datastore.ts'
import { isReachable } from '../cluster-state/freshness.ts'
import { quorumMembersOf } from '../cluster-state/tolerance.ts'
import { WAIT_LIMITS_MS } from '../waits/wait.ts'
import { ruleResult } from '../actions/rule-result.ts'
import { idsOf } from '../cluster-state/name-of.ts'

/**
 * Returns a wait for the unreachable etcd members if quorum is lost. Null if there is quorum or all members
 * are reachable.
 */
const lostQuorumWait = (input: PlannerInput): Wait | null => {
  const holders = quorumMembersOf(input)
  const unreachable = holders.filter((server) => !isReachable(input, server))
  const [voters, quorum] = [holders.length, quorumOf(holders.length)]
  const voting = holders.filter(({ membership }) => membership === 'voter').length
  if (unreachable.length === 0 || voting >= quorum) return null
  const { cluster } = input.spec
  return {
    kind: 'lost-quorum',
    key: `lost-quorum@${cluster}`,
    reason: createMessage('wait.lost-quorum', { voting, voters, quorum }),
    on: idsOf(unreachable),
    endsWhen: createMessage('wait.lost-quorum.ends', { cluster }),
    limit: WAIT_LIMITS_MS.lostQuorum,
    assume: {
      hosts: Object.fromEntries(unreachable.map(({ id, own, external }) => [id, { ...own, ...external }])),
    },
  }
}

/** Reports the unreachable hosts that etcd needs for quorum. They are the root cause of any other wait. */
export const awaitQuorum: Rule = {
  independent: true,
  decide: (input) => {
    const lost = isOnEtcd(input) ? lostQuorumWait(input) : null
    return lost === null ? { kind: 'done' } : ruleResult([], [lost])
  },
}
