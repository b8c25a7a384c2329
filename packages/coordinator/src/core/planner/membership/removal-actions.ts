import { type Action, createMessage, type PlannerInput } from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { forceDrainParams, nodeParamsOf } from '../actions/force-drain.ts'
import type { Member } from '../cluster-state/members.ts'
import { previousEtcdAddressOf } from '../cluster-state/address-change.ts'
import { nextRoleOf } from '../cluster-state/role-changes.ts'

/** A member that is being removed, and the server (`by`) that runs the cluster-side steps. */
export type MemberRemoval = { readonly input: PlannerInput; readonly leaver: Member; readonly by: Member }

/** The step runs on another server, but counts as a change to the leaving host. */
const asChangeOf = (action: Action, { id }: Member): Action => ({ ...action, change: id })

/** Builds the action that evicts a leaving host's pods, or deletes them if the operator forced the drain. */
export const drainAction = (removal: MemberRemoval): Action => {
  const { input, leaver, by } = removal
  const params = { ...nodeParamsOf(input, leaver), ...forceDrainParams(input, leaver) }
  return asChangeOf(
    makeAction(['node.drain', by.id], params, createMessage('why.drain', { host: leaver.name })),
    leaver,
  )
}

export const uninstallAction = ({ input, leaver }: Pick<MemberRemoval, 'input' | 'leaver'>): Action =>
  makeAction(
    ['k3s.uninstall', leaver.id],
    {
      role: leaver.role,
      cluster: input.spec.cluster,
      ...(nextRoleOf(input.resolved, leaver.id) === undefined ? {} : { rejoins: true }),
    },
    createMessage('why.leave', { host: leaver.name }),
  )

export const deleteNodeAction = (removal: MemberRemoval): Action =>
  asChangeOf(
    makeAction(
      ['node.delete', removal.by.id],
      { ...nodeParamsOf(removal.input, removal.leaver), role: removal.leaver.role },
      createMessage('why.node.delete', { host: removal.leaver.name }),
    ),
    removal.leaver,
  )

/**
 * Builds the action that removes a server's etcd member. With `only: learner`, a voting member is left in
 * place.
 */
export const removeEtcdMemberAction = (
  removal: MemberRemoval,
  only: 'learner' | 'any',
  why: Action['why'],
): Action => {
  const ip =
    previousEtcdAddressOf(removal.input, removal.leaver) ??
    removal.input.resolved.node[removal.leaver.id]?.ip ??
    ''
  return asChangeOf(
    makeAction(
      ['etcd.remove', removal.by.id],
      { ...nodeParamsOf(removal.input, removal.leaver), ip, only },
      why,
    ),
    removal.leaver,
  )
}
