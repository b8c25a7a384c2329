import { say, type Wait } from '@drover/protocol'
import { deleteNodeAction, type Leave, removeMemberAction } from '../actions/leave-actions.ts'
import { isApiUp } from '../servers/api-up.ts'
import { hasFirewall } from '../servers/left-on-host.ts'
import type { Member } from '../servers/members.ts'
import { waitApi, waitReach } from '../waits/wait.ts'
import type { HostDecision } from './per-member.ts'
import { unguard } from './remove-firewall.ts'

/** True while the voting servers list this host as an etcd member. */
export const isListed = ({ heard: { listed = 'none' } }: Member): boolean => listed !== 'none'

/** Returns the decision if the server that executes it is reachable and the API is up, otherwise a wait. */
export const elsewhere = ({ input, by }: Leave, decision: HostDecision): HostDecision => {
  const unreached = waitReach(input, by)
  if (unreached !== null) return { wait: unreached }
  return isApiUp(input) ? decision : { wait: waitApi(by) }
}

/**
 * Waits for the API to show whether a leaving host has a Node. The Node's status is predicted from the host's
 * own k3s state.
 */
export const waitSeen = ({ by, leaver }: Leave): Wait => {
  const wait = waitApi(by)
  const { state } = leaver.own.k3s ?? {}
  const node = state === 'active' || state === 'starting' ? ('ready' as const) : ('notReady' as const)
  const hosts = { ...wait.assume.hosts, [leaver.id]: { ...wait.assume.hosts?.[leaver.id], node } }
  return wait.assume.cluster === undefined ? wait : { ...wait, assume: { ...wait.assume, hosts } }
}

/**
 * Removes what remains of a host after its k3s is uninstalled: its Node, its etcd member, and finally its
 * firewall.
 */
export const tidyUp = (leave: Leave): HostDecision => {
  const { input, leaver } = leave
  const { name, heard } = leaver
  if (heard.node === undefined) return elsewhere(leave, { wait: waitSeen(leave) })
  if (heard.node !== 'absent') return elsewhere(leave, { action: deleteNodeAction(leave) })
  if (isListed(leaver))
    return elsewhere(leave, {
      action: removeMemberAction(leave, 'any', say('why.etcd.remove', { host: name })),
    })
  if (!hasFirewall(leaver)) return null
  const unreached = waitReach(input, leaver)
  return unreached === null ? unguard(leaver, 'why.firewall.gone') : { wait: unreached }
}
