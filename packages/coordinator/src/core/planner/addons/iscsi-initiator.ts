import type { PlannerInput } from '@drover/protocol'
import { type Member, remainingMembersOf } from '../cluster-state/members.ts'

const initiatorOf = ({ measured }: Member): string | undefined =>
  measured?.value.traits?.volumeTools?.initiator ?? undefined

/** Returns a member's iSCSI initiator name if another member has it too, as hosts from one image do. */
export const clonedInitiatorOf = (input: PlannerInput, member: Member): string | undefined => {
  const name = initiatorOf(member)
  return name !== undefined &&
    remainingMembersOf(input).some((other) => other.id !== member.id && initiatorOf(other) === name)
    ? name
    : undefined
}
