import { Capability, isK3sRunning, type PlannerInput, quorumOf, type StepParams } from '@drover/protocol'
import { isOnEtcd } from '../cluster-state/datastore.ts'
import { hasLostData } from '../cluster-state/drift.ts'
import { isReachable } from '../cluster-state/freshness.ts'
import type { Member } from '../cluster-state/members.ts'
import { restartReasonOf } from '../cluster-state/restart-reason.ts'
import { quorumMembersOf } from '../cluster-state/tolerance.ts'

type RepairParams = Pick<StepParams<'k3s.start'>, 'restartFor' | 'noWait'>

const isDown = ({ own }: Member): boolean => !isK3sRunning(own.k3s) || own.health === 'K3sFrozen'

/**
 * True if this server can't come up until another one that is down has started too. Only one server changes
 * at a time, so waiting for it would block that start.
 */
const needsAnotherServer = (input: PlannerInput, member: Member): boolean => {
  if (member.role === 'agent' || !isOnEtcd(input) || member.capability < Capability.driftRepair) return false
  const members = quorumMembersOf(input).filter(({ membership }) => membership !== 'none')
  const others = members.filter(
    (other) => other.id !== member.id && isReachable(input, other) && !hasLostData(input, other),
  )
  const running = others.filter((other) => !isDown(other)).length
  return member.membership !== 'none' && running < others.length && running + 1 < quorumOf(members.length)
}

const toParams = ({ restartFor, noWait }: RepairParams): RepairParams => ({
  ...(restartFor === undefined ? {} : { restartFor }),
  ...(noWait === undefined ? {} : { noWait }),
})

/**
 * Returns the k3s.start params that repair a fault. A step in flight keeps its own, because it changes the
 * facts that they come from, and other params would make a second action.
 */
export const repairParamsOf = (input: PlannerInput, member: Member): RepairParams => {
  const order = input.open.find(({ kind, host }) => kind === 'k3s.start' && host === member.id)
  if (order?.kind === 'k3s.start') return toParams(order.params)
  return toParams({
    restartFor: restartReasonOf(input, member) ?? undefined,
    noWait: needsAnotherServer(input, member) ? true : undefined,
  })
}
