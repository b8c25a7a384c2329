import type { Rule } from '@drover/protocol'
import { uninstallAction } from '../actions/leave-actions.ts'
import { isLeaving, membersOf, seedOf } from '../servers/members.ts'
import { perMember } from './per-member.ts'
import { holdsAnything } from '../servers/left-on-host.ts'
import { inLeaving } from '../waits/wait.ts'

/**
 * Uninstalls hosts that left the spec before k3s ever ran on them, which also drops their claims. Only then
 * can another server initialize the cluster.
 */
export const clearUnstarted: Rule = {
  independent: false,
  decide: (input) => {
    const seed = seedOf(input)
    if (seed === undefined || seed.membership !== 'none') return { kind: 'done' }
    const leavers = membersOf(input).filter(
      (member) =>
        isLeaving(input, member.id) &&
        member.own.k3s?.wasActive !== true &&
        holdsAnything(member, input.spec.cluster),
    )
    const result = perMember(input, leavers, (leaver) => ({ action: uninstallAction({ input, leaver }) }))
    return result.kind === 'done' ? result : { ...result, waits: result.waits.map(inLeaving) }
  },
}
