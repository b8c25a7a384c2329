import type { PlanInput, Role, SaidCode } from '@drover/protocol'
import type { Member } from '../servers/members.ts'

/** What the plan has to know of one kind of rotation; the rules of every day bring each host to it. */
export type RotationKind = {
  /** What is rotated, for people. */
  readonly name: SaidCode
  /** True where a host has yet to get it; one whose Drover agent can't tell has all it will get. */
  readonly isBehind: (input: PlanInput, member: Member) => boolean
  /** The roles of the hosts that take part. */
  readonly roles: readonly Role[]
  /** k3s itself waits for every server that has a Node, whether or not there is a host behind it. */
  readonly asksNodes?: true
  /** What of the cluster itself forbids it, if anything does. */
  readonly against?: (input: PlanInput) => SaidCode | null
}
