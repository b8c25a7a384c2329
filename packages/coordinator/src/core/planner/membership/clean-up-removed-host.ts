import { createMessage, type Wait } from '@drover/protocol'
import { deleteNodeAction, type MemberRemoval, removeEtcdMemberAction } from './removal-actions.ts'
import { isApiUp } from '../cluster-state/api-up.ts'
import { hasDroverFirewall } from '../cluster-state/left-on-host.ts'
import type { Member } from '../cluster-state/members.ts'
import { waitForApi, waitIfUnreachable } from '../waits/wait.ts'
import type { HostDecision } from '../actions/per-member.ts'
import { decideFirewallRemoval } from '../firewall/remove-firewall.ts'
import { nextRoleOf } from '../cluster-state/role-changes.ts'

/** True while the voting servers list this host as an etcd member. */
export const isListedInEtcd = ({ external: { listed = 'none' } }: Member): boolean => listed !== 'none'

/** Returns the decision if the server that executes it is reachable and the API is up, otherwise a wait. */
export const whenServerAvailable = ({ input, by }: MemberRemoval, decision: HostDecision): HostDecision => {
  const reachWait = waitIfUnreachable(input, by)
  if (reachWait !== null) return { wait: reachWait }
  return isApiUp(input) ? decision : { wait: waitForApi(by) }
}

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
  if (external.node === undefined) return whenServerAvailable(removal, { wait: waitNodeStatus(removal) })
  if (external.node !== 'absent') return whenServerAvailable(removal, { action: deleteNodeAction(removal) })
  if (isListedInEtcd(leaver))
    return whenServerAvailable(removal, {
      action: removeEtcdMemberAction(removal, 'any', createMessage('why.etcd.remove', { host: name })),
    })
  if (!hasDroverFirewall(leaver) || nextRoleOf(input.resolved, leaver.id) !== undefined) return null
  const reachWait = waitIfUnreachable(input, leaver)
  return reachWait === null ? decideFirewallRemoval(leaver, 'why.firewall.gone') : { wait: reachWait }
}
