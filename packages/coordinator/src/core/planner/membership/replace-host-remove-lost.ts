import { type HostId, type PlannerInput, type Rule, createMessage, formatCompactTime } from '@drover/protocol'
import { takeSnapshotAction } from '../snapshots/take-snapshot-action.ts'
import { unusedSnapshotName, anyServerHasSnapshot } from '../requests.ts'
import { isOnEtcd } from '../cluster-state/datastore.ts'
import { pickEtcdChangeServer } from '../cluster-state/join-order.ts'
import { isLeaving, type Member, membersOf, firstServerOf } from '../cluster-state/members.ts'
import { waitEtcdVote } from '../waits/wait.ts'
import type { HostDecision } from '../actions/per-member.ts'
import { ruleResult } from '../actions/rule-result.ts'
import { isListedInEtcd, cleanUpRemovedHost } from './clean-up-removed-host.ts'

const isLost = ({ resolved: { lost = {} } }: PlannerInput, { id, online }: Member): boolean =>
  Object.hasOwn(lost, id) && !online.value

/** Takes a snapshot before removing a dead etcd member, because the removal can't be undone. */
const decideSnapshot = (input: PlannerInput, by: Member, id: HostId): HostDecision => {
  const { at } = input.resolved.lost?.[id] ?? { at: 0 }
  const name = unusedSnapshotName(input, `before-loss-${formatCompactTime(at)}`)
  return anyServerHasSnapshot(input, name)
    ? null
    : { action: takeSnapshotAction(input, by, { name, why: createMessage('why.snapshot.loss') }) }
}

const decideHost = (input: PlannerInput, leavingMember: Member): HostDecision => {
  const firstServer = firstServerOf(input)
  const by = isOnEtcd(input) ? pickEtcdChangeServer(input, leavingMember.id) : firstServer
  if (firstServer === undefined || by === undefined)
    return firstServer === undefined ? null : { wait: waitEtcdVote(firstServer) }
  const snapshot =
    isOnEtcd(input) && isListedInEtcd(leavingMember) ? decideSnapshot(input, by, leavingMember.id) : null
  if (snapshot !== null) return snapshot
  const step = cleanUpRemovedHost({ input, leaver: leavingMember, by })
  return step !== null && 'action' in step
    ? { action: { ...step.action, why: createMessage('why.lost', { host: leavingMember.name }) } }
    : step
}

/**
 * Removes permanently lost hosts one at a time, before any join. etcd accepts no new member while one is
 * missing.
 */
export const removeLostHosts: Rule = {
  independent: false,
  decide: (input) => {
    const [first] = membersOf(input).flatMap((member) => {
      const decision = isLeaving(input, member.id) && isLost(input, member) ? decideHost(input, member) : null
      return decision === null ? [] : [decision]
    })
    return ruleResult(
      first !== undefined && 'action' in first ? [first.action] : [],
      first !== undefined && 'wait' in first ? [first.wait] : [],
    )
  },
}
