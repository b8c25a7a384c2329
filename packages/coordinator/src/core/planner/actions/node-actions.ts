// The actions that a server runs for another member's Node.
import {
  type Action,
  createMessage,
  type HostId,
  type MessageCode,
  type PlannerInput,
} from '@drover/protocol'
import { makeAction } from './action.ts'
import { nodeNameOf } from '../cluster-state/names.ts'
import type { Member } from '../cluster-state/members.ts'

/** The params that name a member's Node. */
export const nodeParamsOf = (input: PlannerInput, { id }: Pick<Member, 'id'>) => ({
  cluster: input.spec.cluster,
  incarnation: input.resolved.incarnation,
  member: id,
  node: nodeNameOf(input, id),
})

/**
 * Returns `force: true` if the operator chose to delete the host's pods regardless of what blocks their
 * eviction.
 */
export const forceDrainParams = (
  { resolved }: PlannerInput,
  { id }: Pick<Member, 'id'>,
): { readonly force?: true } => (resolved.forced?.includes(id) === true ? { force: true } : {})

/** The server that runs a step, and the step's reason, which may name the member as `host`. */
type NodeStep = { readonly by: HostId; readonly why: MessageCode }

/**
 * Drains a Node that stays in the cluster. Unless it was cordoned before, it gets the label by which Drover
 * uncordons it later.
 */
export const temporaryDrainAction = (input: PlannerInput, member: Member, { by, why }: NodeStep): Action => ({
  ...makeAction(
    ['node.drain', by],
    { ...nodeParamsOf(input, member), returns: true, ...forceDrainParams(input, member) },
    createMessage(why, { host: member.name }),
  ),
  change: member.id,
})

/** Uncordons a Node that has Drover's drain label. */
export const undoDrainAction = (input: PlannerInput, member: Member, { by, why }: NodeStep): Action => ({
  ...makeAction(
    ['node.uncordon', by],
    nodeParamsOf(input, member),
    createMessage(why, { host: member.name }),
  ),
  authority: { kind: 'undo' },
})
