import type { Rule } from '@drover/protocol'
import { uninstallAction } from './removal.ts'
import { isLeaving, membersOf } from '../cluster-state/members.ts'
import { decideForEachMember } from '../actions/rule-results.ts'
import { hasClusterFiles } from '../cluster-state/host-state.ts'
import { asHostRemovalWait } from '../waits/wait.ts'

/**
 * Uninstalls hosts that left the spec before k3s ever ran on them. This also deletes their record of which
 * server is first, so that another server can initialize the cluster.
 */
export const removeUnstartedHosts: Rule = {
  independent: false,
  decide: (input) => {
    // The first server may still have the role of an agent here.
    const seed = membersOf(input).find(({ id }) => id === input.resolved.seed)
    if (seed?.membership !== 'none') return { kind: 'done' }
    const leaving = membersOf(input).filter(
      (member) =>
        isLeaving(input, member.id) &&
        member.own.k3s?.wasActive !== true &&
        hasClusterFiles(member, input.spec.cluster),
    )
    const result = decideForEachMember(input, leaving, (leaver) => uninstallAction({ input, leaver }))
    return result.kind === 'done' ? result : { ...result, waits: result.waits.map(asHostRemovalWait) }
  },
}
