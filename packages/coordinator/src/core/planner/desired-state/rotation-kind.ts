import type { PlannerInput, Role, MessageCode } from '@drover/protocol'
import type { Member } from '../cluster-state/members.ts'

/**
 * Describes one kind of credential rotation. The usual config and restart logic then brings each host up to
 * date.
 */
export type RotationKind = {
  /** The display name of the credential. */
  readonly name: MessageCode
  /**
   * True if a host still needs the new credential. A host whose Drover agent can't report it counts as up to
   * date.
   */
  readonly isBehind: (input: PlannerInput, member: Member) => boolean
  /** The roles of the hosts that take part. */
  readonly roles: readonly Role[]
  /** Set if k3s waits for every server Node during this rotation, even one without a host. */
  readonly waitsForAllServerNodes?: true
  /** Returns why the cluster doesn't support this rotation, or null if it does. */
  readonly precondition?: (input: PlannerInput) => MessageCode | null
}
