import type { PlanInput, Role, SaidCode } from '@drover/protocol'
import type { Member } from '../servers/members.ts'

/** Describes one kind of rotation to the planner. The ordinary rules then bring each host up to date. */
export type RotationKind = {
  /** The display name of the credential. */
  readonly name: SaidCode
  /**
   * True if a host still needs the new credential. A host whose Drover agent can't report it counts as up to
   * date.
   */
  readonly isBehind: (input: PlanInput, member: Member) => boolean
  /** The roles of the hosts that take part. */
  readonly roles: readonly Role[]
  /** Set if k3s waits for every server Node during this rotation, even one without a host. */
  readonly asksNodes?: true
  /** Returns why the cluster doesn't support this rotation, or null if it does. */
  readonly against?: (input: PlanInput) => SaidCode | null
}
