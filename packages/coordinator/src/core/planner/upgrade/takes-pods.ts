import type { PlannerInput } from '@drover/protocol'
import type { Member } from '../cluster-state/members.ts'
import { optionsOfHost } from '../desired-state/host-status.ts'
import { desiredLabelsAndTaints } from '../desired-state/node-labels.ts'

/**
 * Returns a member's NoSchedule and NoExecute taints. The effect is stripped, because a toleration usually
 * covers both effects.
 */
export const blockingTaintsOn = (input: PlannerInput, member: Member): readonly string[] =>
  [
    ...desiredLabelsAndTaints(input, member.id).taints,
    ...[optionsOfHost(input, member)['node-taint'] ?? []].flat(),
  ].flatMap((taint) => /^(.*):No(?:Schedule|Execute)$/.exec(String(taint))?.[1] ?? [])

/**
 * True if the taints of `other` allow the pods of `member`. Pods are assumed to tolerate only the taints of
 * their current Node. The caller checks that the other Node is in service.
 */
export const takesPodsOf = (input: PlannerInput, member: Member, other: Member): boolean =>
  other.id !== member.id &&
  blockingTaintsOn(input, other).every((taint) => blockingTaintsOn(input, member).includes(taint))
