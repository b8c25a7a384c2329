import { createMessage, type Rule, type Wait } from '@drover/protocol'
import { collectDecisions } from '../actions/rule-results.ts'
import { type Member, remainingMembersOf } from '../cluster-state/members.ts'
import { reportedFaultOf } from '../cluster-state/restart-reason.ts'
import { WAIT_LIMITS_MS } from '../waits/wait.ts'

/** When previewing a plan, the fault is assumed to persist, so that the plan includes the restart. */
const waitForRecheck = ({ id, own, external }: Member): Wait => ({
  kind: 'recheck',
  key: `recheck@${id}`,
  reason: createMessage('wait.recheck'),
  on: [id],
  endsWhen: createMessage('wait.recheck.ends'),
  limit: WAIT_LIMITS_MS.node,
  assume: {
    hosts: {
      [id]: {
        drift: { ...own.drift, start: 'old' },
        ...(external.node === 'absent' ? { node: 'absent' } : {}),
      },
    },
  },
})

/**
 * Waits while a fault is reported for a k3s that has just started. The report may be from before the start,
 * so it neither causes another restart nor lets the run finish.
 */
export const awaitRecheck: Rule = {
  independent: true,
  decide: (input) =>
    collectDecisions(
      remainingMembersOf(input).map((member) => {
        const fault = member.own.drift.start === 'recent' ? reportedFaultOf(input, member) : null
        return fault === null ? null : waitForRecheck(member)
      }),
    ),
}
