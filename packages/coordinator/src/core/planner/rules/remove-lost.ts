import { type HostId, type PlanInput, type Rule, say, timeName } from '@drover/protocol'
import { takeAction } from '../actions/take-action.ts'
import { freeName, isHeld } from '../requests.ts'
import { isOnEtcd } from '../servers/datastore.ts'
import { promoterOf } from '../servers/in-turn.ts'
import { isLeaving, type Member, membersOf, seedOf } from '../servers/members.ts'
import { waitMember } from '../waits/wait.ts'
import type { HostDecision } from './per-member.ts'
import { ruleResult } from './rule-result.ts'
import { isListed, tidyUp } from './tidy-up.ts'

const isLost = ({ settled: { lost = {} } }: PlanInput, { id, online }: Member): boolean =>
  Object.hasOwn(lost, id) && !online.value

/** Takes a snapshot before removing a dead etcd member, because the removal can't be undone. */
const snapshotOf = (input: PlanInput, by: Member, id: HostId): HostDecision => {
  const { at } = input.settled.lost?.[id] ?? { at: 0 }
  const name = freeName(input, `before-loss-${timeName(at)}`)
  return isHeld(input, name)
    ? null
    : { action: takeAction(input, by, { name, why: say('why.snapshot.loss') }) }
}

const decideHost = (input: PlanInput, leaver: Member): HostDecision => {
  const seed = seedOf(input)
  const by = isOnEtcd(input) ? promoterOf(input, leaver.id) : seed
  if (seed === undefined || by === undefined) return seed === undefined ? null : { wait: waitMember(seed) }
  const snapshot = isOnEtcd(input) && isListed(leaver) ? snapshotOf(input, by, leaver.id) : null
  if (snapshot !== null) return snapshot
  const step = tidyUp({ input, leaver, by })
  return step !== null && 'action' in step
    ? { action: { ...step.action, why: say('why.lost', { host: leaver.name }) } }
    : step
}

/**
 * Removes permanently lost hosts one at a time, before any join. etcd accepts no new member while one is
 * missing.
 */
export const removeLost: Rule = {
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
