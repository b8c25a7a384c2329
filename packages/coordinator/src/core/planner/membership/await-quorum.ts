import { createMessage, type PlannerInput, type Round, type Rule, type Wait } from '@drover/protocol'
import { isOnEtcd } from '../cluster-state/datastore.ts'
import { isReachable } from '../cluster-state/freshness.ts'
import { quorumMembersOf, votesOf } from '../cluster-state/servers.ts'
import { WAIT_LIMITS_MS, waitForFreshFacts } from '../waits/wait.ts'
import { ruleResult } from '../actions/rule-results.ts'
import { idsOf } from '../cluster-state/names.ts'
import { membersOf } from '../cluster-state/members.ts'

/**
 * Returns a wait for the unreachable etcd members if quorum is lost. Null if there is quorum or all members
 * are reachable.
 */
const lostQuorumWait = (input: PlannerInput): Wait | null => {
  const unreachable = quorumMembersOf(input).filter((server) => !isReachable(input, server))
  const { voting, voters, quorum } = votesOf(input)
  if (unreachable.length === 0 || voting >= quorum) return null
  const { cluster } = input.spec
  return {
    kind: 'lost-quorum',
    key: `lost-quorum@${cluster}`,
    reason: createMessage('wait.lost-quorum', { voting, voters, quorum }),
    on: idsOf(unreachable),
    endsWhen: createMessage('wait.lost-quorum.ends', {
      cluster,
      without: unreachable.map(({ name }) => name).join(' '),
    }),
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

/**
 * Holds back actions while a server's report is late. Its vote is then unknown, and snapshots, restarts,
 * removals and the approved fault tolerance all depend on that.
 */
export const awaitLateReports = (
  input: PlannerInput,
  round: Omit<Round, 'findings'>,
): Omit<Round, 'findings'> => {
  const late = membersOf(input, 'server').filter(({ membership }) => membership === 'late')
  if (late.length === 0) return round
  // The other waits stay, so that their time limits keep running. Firewall trials have a deadline.
  return {
    actions: round.actions.filter(({ kind }) => kind === 'firewall.commit'),
    waits: [...round.waits, ...late.map((server) => waitForFreshFacts(server, input.now))],
  }
}
