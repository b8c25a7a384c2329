import { createMessage, formatCompactTime, type HostId, type PlannerInput, type Rule } from '@drover/protocol'
import { missingSnapshot, takeSnapshotAction } from '../snapshots/snapshot-actions.ts'
import { isOnEtcd } from '../cluster-state/datastore.ts'
import { pickEtcdChangeServer } from '../cluster-state/servers.ts'
import { firstServerOf, isLeaving, type Member, membersOf } from '../cluster-state/members.ts'
import { waitEtcdVote } from '../waits/wait.ts'
import { collectDecisions, type HostDecision, isAction } from '../actions/rule-results.ts'
import { cleanUpRemovedHost, isListedInEtcd } from './removal.ts'

const isLost = ({ resolved: { lost = {} } }: PlannerInput, { id, online }: Member): boolean =>
  Object.hasOwn(lost, id) && !online.value

/** Takes a snapshot before removing a dead etcd member, because the removal can't be undone. */
const decideSnapshot = (input: PlannerInput, by: Member, id: HostId): HostDecision => {
  const { at } = input.resolved.lost?.[id] ?? { at: 0 }
  const name = `before-loss-${formatCompactTime(at)}`
  const snapshot = missingSnapshot(input, name, createMessage('why.snapshot.loss'))
  return snapshot === null ? null : takeSnapshotAction(input, by, snapshot)
}

/** A wait for a vote would hold back the later rules that start such a server. */
const hasStoppedServer = (input: PlannerInput): boolean =>
  membersOf(input, 'server').some(({ online, membership }) => online.value && membership === 'stopped')

const decideHost = (input: PlannerInput, leaver: Member): HostDecision => {
  const firstServer = firstServerOf(input)
  const by = isOnEtcd(input) ? pickEtcdChangeServer(input, leaver.id) : firstServer
  if (firstServer === undefined) return null
  if (by === undefined) return hasStoppedServer(input) ? null : waitEtcdVote(firstServer)
  const snapshot = isOnEtcd(input) && isListedInEtcd(leaver) ? decideSnapshot(input, by, leaver.id) : null
  if (snapshot !== null) return snapshot
  const step = cleanUpRemovedHost({ input, leaver, by })
  return step !== null && isAction(step)
    ? { ...step, why: createMessage('why.lost', { host: leaver.name }) }
    : step
}

/**
 * Removes permanently lost hosts one at a time, before any join. etcd accepts no new member while one is
 * missing.
 */
export const removeLostHosts: Rule = {
  independent: false,
  decide: (input) => {
    const decisions = membersOf(input)
      .filter((member) => isLeaving(input, member.id) && isLost(input, member))
      .flatMap((member) => decideHost(input, member) ?? [])
    return collectDecisions(decisions.slice(0, 1))
  },
}
