import type { PlannerInput, Round } from '@drover/protocol'
import { membersOf } from '../cluster-state/members.ts'
import { waitForFreshFacts } from '../waits/wait.ts'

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
