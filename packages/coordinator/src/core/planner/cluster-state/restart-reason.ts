import { isK3sRunning, type PlannerInput, type RestartReason } from '@drover/protocol'
import { isApiUp } from './servers.ts'
import { isOnEtcd } from './datastore.ts'
import { hasLostData } from './host-state.ts'
import { isReachable } from './freshness.ts'
import type { Member } from './members.ts'

/** A fault that a restart of k3s repairs. */
export type RepairableFault = RestartReason | 'MemberRemoved'

/** k3s removes a server's etcd member when its Node is deleted, and joins again only when it restarts. */
const isRemovedMember = (input: PlannerInput, { role, own, external }: Member): boolean =>
  role === 'server' &&
  isOnEtcd(input) &&
  external.listed === 'none' &&
  (own.etcd === 'none' || own.etcd === 'unhealthy')

/** A kubelet registers its Node only when it starts. */
const isNodeDeleted = (input: PlannerInput, { own, external }: Member): boolean =>
  own.k3s?.state === 'active' && external.node === 'absent' && isApiUp(input)

/** True if the servers reject the host's node password, and the host has no other one to restore. */
export const isNodePasswordUnknown = ({ own }: Member): boolean =>
  own.health === 'NodePasswordRejected' && own.nodePassword === null

const isRunningMember = (input: PlannerInput, member: Member): boolean =>
  isK3sRunning(member.own.k3s) &&
  member.own.k3s?.wasActive === true &&
  member.own.k3s.incarnation === input.resolved.incarnation &&
  isReachable(input, member) &&
  !hasLostData(input, member)

/** Returns the fault that is reported for a running k3s. Just after a start, the report may be out of date. */
export const reportedFaultOf = (input: PlannerInput, member: Member): RepairableFault | null => {
  if (
    member.own.drift.start === undefined ||
    !isRunningMember(input, member) ||
    isNodePasswordUnknown(member)
  )
    return null
  if (member.own.health !== null) return member.own.health
  if (isRemovedMember(input, member)) return 'MemberRemoved'
  return isNodeDeleted(input, member) ? 'NodeMissing' : null
}

/** Returns the fault for which k3s must restart although its settings are current. */
export const restartReasonOf = (input: PlannerInput, member: Member): RepairableFault | null =>
  member.own.drift.start === 'old' ? reportedFaultOf(input, member) : null

/** True if k3s is down or has a fault, so that its start waits for no upgrade's window or health gate. */
export const isRestartRepair = (input: PlannerInput, member: Member): boolean =>
  !isK3sRunning(member.own.k3s) || restartReasonOf(input, member) !== null

/** True if a running k3s needs the k3s.start step to restart it, enable it or restore its node password. */
export const needsRepair = (input: PlannerInput, member: Member): boolean => {
  const { k3s, nodePassword } = member.own
  const isBrokenAtBoot = k3s?.state === 'active' && (k3s.disabled === true || nodePassword === 'missing')
  return restartReasonOf(input, member) !== null || (isBrokenAtBoot && isRunningMember(input, member))
}
