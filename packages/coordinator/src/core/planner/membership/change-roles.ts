import {
  type Action,
  createMessage,
  formatCompactTime,
  type PlannerInput,
  type Rule,
  type RuleResult,
  type Wait,
} from '@drover/protocol'
import {
  decideForEachMember,
  type HostDecision,
  ruleResult,
  isAction,
  collectDecisions,
} from '../actions/rule-results.ts'
import { isOnEtcd } from '../cluster-state/datastore.ts'
import { isReachable } from '../cluster-state/freshness.ts'
import { otherNonVoters, pickEtcdChangeServer } from '../cluster-state/servers.ts'
import { hasClusterFiles } from '../cluster-state/host-state.ts'
import {
  byJoinOrder,
  isLeaving,
  isSkippableOfflineAgent,
  type Member,
  membersOf,
  remainingMembersOf,
} from '../cluster-state/members.ts'
import { isOutOfEtcd, nextRoleOf } from '../cluster-state/role-changes.ts'
import { missingSnapshot, takeSnapshotAction } from '../snapshots/snapshot-actions.ts'
import { WAIT_LIMITS_MS, waitEtcdVote } from '../waits/wait.ts'
import { isListedInEtcd } from './removal.ts'
import { decideRemoval } from './remove-members.ts'

/** A role change that can no longer be undone is finished first. Promotions come before demotions. */
const priorityOf = (input: PlannerInput, member: Member): number => {
  if (!hasClusterFiles(member, input.spec.cluster) || isOutOfEtcd(member)) return 0
  if (!isLeaving(input, member.id)) return 5
  return (member.role === 'agent' ? 2 : 4) - Number(member.external.node === 'cordoned')
}

const pendingChanges = (input: PlannerInput): readonly Member[] =>
  membersOf(input)
    .filter(({ id }) => nextRoleOf(input.resolved, id) !== undefined)
    .toSorted((a, b) => priorityOf(input, a) - priorityOf(input, b) || byJoinOrder(input)(a, b))

const isUp = ({ own: { k3s }, external: { node } }: Member): boolean =>
  k3s?.state === 'active' && (node === 'ready' || node === 'cordoned')

/** `assume` is empty, because other planner rules bring the other host up when a plan is previewed. */
const waitForOtherNode = ({ id }: Member, other: Member): Wait => ({
  kind: 'prerequisites',
  key: `role-change@${id}`,
  reason: createMessage('wait.role-change', { other: other.name }),
  on: [id],
  endsWhen: createMessage('wait.node.ends'),
  limit: WAIT_LIMITS_MS.prepared,
  assume: {},
})

/**
 * Returns what must be true before a host is taken down. The other Nodes must be able to take its pods, and
 * etcd must accept a change. All hosts that change their role must be reachable, or the cluster could be left
 * with two servers.
 */
const awaitRestOfCluster = (input: PlannerInput, next: Member, pending: readonly Member[]): RuleResult => {
  const others = remainingMembersOf(input).filter((member) => !isSkippableOfflineAgent(input, member))
  const nonVoters = isOnEtcd(input) ? otherNonVoters(input, next.id) : []
  const unreachable = [...pending, ...others].filter((member) => !isReachable(input, member))
  const awaited = [...new Set([...unreachable, ...nonVoters])]
  if (awaited.length > 0) return decideForEachMember(input, awaited, waitEtcdVote)
  const down = others.find((member) => !isUp(member))
  return ruleResult([], down === undefined ? [] : [waitForOtherNode(next, down)])
}

/** Takes one snapshot per plan before a server leaves etcd, on a server that stays. */
const decideSnapshot = (input: PlannerInput, member: Member): HostDecision => {
  const by = pickEtcdChangeServer(input, member.id)
  if (by === undefined || !isListedInEtcd(member)) return null
  const { at = 0 } = input.resolved.roleChanges?.[member.id] ?? {}
  const name = `before-demotion-${formatCompactTime(at)}`
  const snapshot = missingSnapshot(input, name, createMessage('why.snapshot.loss'))
  return snapshot === null ? null : takeSnapshotAction(input, by, snapshot)
}

const withReason = (input: PlannerInput, { id, name: host }: Member, action: Action): Action =>
  action.kind === 'node.drain' || action.kind === 'k3s.uninstall'
    ? {
        ...action,
        why: createMessage('why.role-change', { host, role: nextRoleOf(input.resolved, id) ?? '' }),
      }
    : action

const decide = (input: PlannerInput): RuleResult => {
  const pending = input.resolved.roleChanges === undefined ? [] : pendingChanges(input)
  const [next] = pending
  if (next === undefined) return { kind: 'done' }
  const awaited =
    priorityOf(input, next) === 0 ? ruleResult([], []) : awaitRestOfCluster(input, next, pending)
  if (awaited.kind !== 'done' || !isLeaving(input, next.id)) return awaited
  const decision = decideSnapshot(input, next) ?? decideRemoval(input, next)
  if (decision === null) return { kind: 'done' }
  return collectDecisions([isAction(decision) ? withReason(input, next, decision) : decision])
}

/**
 * Takes the hosts that change their role out of the cluster, each only once the previous host is back. A host
 * gets its new role from `advanceRoleChanges`, and then joins like a new host.
 */
export const changeRoles: Rule = { independent: false, decide }
