import { type Action, NameSchema, type PlanInput, say } from '@drover/protocol'
import { makeAction } from './action.ts'
import { forceOf } from './force-of.ts'
import type { Member } from '../servers/members.ts'
import { movedFrom } from '../servers/moved.ts'

/** A member that is being removed, and the server (`by`) that runs the cluster-side steps. */
export type Leave = { readonly input: PlanInput; readonly leaver: Member; readonly by: Member }

const about = ({ input, leaver }: Leave) => ({
  cluster: input.spec.cluster,
  incarnation: input.settled.incarnation,
  member: leaver.id,
  node: NameSchema.parse(leaver.name),
})

/** The step runs on another server, but counts as a change to the leaving host. */
const of = (action: Action, { id }: Member): Action => ({ ...action, change: id })

/** Builds the action that evicts a leaving host's pods, or deletes them if the operator forced the drain. */
export const drainAction = (leave: Leave): Action => {
  const { input, leaver, by } = leave
  const params = { ...about(leave), ...forceOf(input, leaver) }
  return of(makeAction(['node.drain', by.id], params, say('why.drain', { host: leaver.name })), leaver)
}

/** Builds the action that uninstalls k3s from a leaving host. */
export const uninstallAction = ({ input, leaver }: Pick<Leave, 'input' | 'leaver'>): Action =>
  makeAction(
    ['k3s.uninstall', leaver.id],
    { role: leaver.role, cluster: input.spec.cluster },
    say('why.leave', { host: leaver.name }),
  )

/** Builds the action that deletes a removed host's Node. */
export const deleteNodeAction = (leave: Leave): Action =>
  of(
    makeAction(
      ['node.delete', leave.by.id],
      { ...about(leave), role: leave.leaver.role },
      say('why.node.delete', { host: leave.leaver.name }),
    ),
    leave.leaver,
  )

/**
 * Builds the action that removes a server's etcd member. With `only: learner`, a voting member is left in
 * place.
 */
export const removeMemberAction = (leave: Leave, only: 'learner' | 'any', why: Action['why']): Action => {
  const ip = movedFrom(leave.input, leave.leaver) ?? leave.input.settled.node[leave.leaver.id]?.ip ?? ''
  return of(makeAction(['etcd.remove', leave.by.id], { ...about(leave), ip, only }, why), leave.leaver)
}
