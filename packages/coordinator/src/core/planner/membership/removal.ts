import { type Action, createMessage, type PlannerInput, type Wait } from '@drover/protocol'
import { leavesVolumesBehind } from '../cluster-state/local-volumes.ts'
import { isApiUp } from '../cluster-state/servers.ts'
import { hasDroverFirewall, previousEtcdAddressOf } from '../cluster-state/host-state.ts'
import type { Member } from '../cluster-state/members.ts'
import { waitForApi, waitIfUnreachable } from '../waits/wait.ts'
import type { HostDecision } from '../actions/rule-results.ts'
import { decideFirewallRemoval } from '../firewall/remove-firewall.ts'
import { nextRoleOf } from '../cluster-state/role-changes.ts'
import { makeAction } from '../actions/action.ts'
import { forceDrainParams, nodeParamsOf } from '../actions/node-actions.ts'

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

const keepsData = ({ resolved }: PlannerInput, leaver: Member): boolean =>
  nextRoleOf(resolved, leaver.id) !== undefined || leavesVolumesBehind(leaver, resolved.lost?.[leaver.id])

export const uninstallAction = ({ input, leaver }: Pick<MemberRemoval, 'input' | 'leaver'>): Action =>
  makeAction(
    ['k3s.uninstall', leaver.id],
    {
      role: leaver.role,
      cluster: input.spec.cluster,
      ...(keepsData(input, leaver) ? { rejoins: true } : {}),
    },
    createMessage('why.leave', { host: leaver.name }),
  )

/** A host that only changes its role keeps its Longhorn node, with the disks and tags that the user gave it. */
const longhornParams = ({ input, leaver }: MemberRemoval): { longhorn?: true } =>
  nextRoleOf(input.resolved, leaver.id) === undefined ? { longhorn: true } : {}

export const deleteNodeAction = (removal: MemberRemoval): Action =>
  asChangeOf(
    makeAction(
      ['node.delete', removal.by.id],
      {
        ...nodeParamsOf(removal.input, removal.leaver),
        role: removal.leaver.role,
        ...longhornParams(removal),
      },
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

/** True while the voting servers list this host as an etcd member. */
export const isListedInEtcd = ({ external: { listed = 'none' } }: Member): boolean => listed !== 'none'

/** Returns the decision if the server that executes it is reachable and the API is up, otherwise a wait. */
export const whenServerAvailable = ({ input, by }: MemberRemoval, decision: HostDecision): HostDecision =>
  waitIfUnreachable(input, by) ?? (isApiUp(input) ? decision : waitForApi(by))

/**
 * Waits for the API to show whether a leaving host has a Node. When previewing a plan, the Node is assumed
 * Ready if the host's k3s is running.
 */
export const waitNodeStatus = ({ by, leaver }: MemberRemoval): Wait => {
  const wait = waitForApi(by)
  const { state } = leaver.own.k3s ?? {}
  const node = state === 'active' || state === 'starting' ? ('ready' as const) : ('notReady' as const)
  const hosts = {
    ...wait.assume.hosts,
    [leaver.id]: { ...wait.assume.hosts?.[leaver.id], node },
  }
  return wait.assume.cluster === undefined ? wait : { ...wait, assume: { ...wait.assume, hosts } }
}

/**
 * Removes what remains of a host after its k3s is uninstalled: its Node, its etcd member, and finally its
 * firewall, unless it joins again.
 */
export const cleanUpRemovedHost = (removal: MemberRemoval): HostDecision => {
  const { input, leaver } = removal
  const { name, external } = leaver
  if (external.node === undefined) return whenServerAvailable(removal, waitNodeStatus(removal))
  if (external.node !== 'absent') return whenServerAvailable(removal, deleteNodeAction(removal))
  if (isListedInEtcd(leaver))
    return whenServerAvailable(
      removal,
      removeEtcdMemberAction(removal, 'any', createMessage('why.etcd.remove', { host: name })),
    )
  if (!hasDroverFirewall(leaver) || nextRoleOf(input.resolved, leaver.id) !== undefined) return null
  return waitIfUnreachable(input, leaver) ?? decideFirewallRemoval(leaver, 'why.firewall.gone')
}
