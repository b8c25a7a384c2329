import { type Action, type PlanInput, render, type Rule, say } from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import type { Desired } from '../firewall/ruleset.ts'
import { isConfirmed, isOnTrial, isUnread, wantedOf } from '../firewall/state.ts'
import { type Member, stayersOf } from '../servers/members.ts'
import { type HostDecision, perMember } from './per-member.ts'
import { hasFirewall } from '../servers/left-on-host.ts'
import { waitUnread } from '../waits/wait-unread.ts'
import { waitDoubt } from '../waits/wait-witness.ts'
import { isReachable } from '../servers/facts.ts'

/** An action's key contains the whole ruleset, so it is built once per ruleset and not in every round. */
const MADE = new WeakMap<Desired, Action>()

const stage = (input: PlanInput, { id, name, own }: Member, wanted: Desired): Action => {
  const why = say('why.firewall', {
    host: name,
    has: render(say(own.firewall.active === null ? 'have.no-firewall' : 'have.older-firewall')),
  })
  const made = MADE.get(wanted)
  if (made !== undefined) return { ...made, why }
  const windowMs = (input.spec.firewall?.window ?? 0) * 1000
  const keep = wanted.keep.map((port) => ({ proto: 'tcp' as const, port }))
  const { nodes: _nodes, servers: _servers, ...ruleset } = wanted.ruleset
  const action = makeAction(['firewall.stage', id], { ruleset, members: wanted.ref, windowMs, keep }, why)
  MADE.set(wanted, action)
  return action
}

const decideHost = (input: PlanInput, member: Member): HostDecision => {
  const wanted = wantedOf(input, member)
  if (wanted === null) return null
  if (isUnread(member)) return { wait: waitUnread(member) }
  if (member.doubt !== undefined) return { wait: waitDoubt(member, member.doubt) }
  return { action: stage(input, member, wanted) }
}

/**
 * True while a stage or commit order is in flight. Facts may show that a trial has ended before its order
 * does.
 */
const isOrdered = (input: PlanInput, { id }: Member): boolean =>
  input.open.some(
    ({ key }) => key.startsWith(`firewall.stage@${id}#`) || key.startsWith(`firewall.commit@${id}#`),
  )

/** Groups one role's hosts by rollout status: confirmed, on trial, or still needing the rules. */
const standing = (input: PlanInput, role: Member['role']) => {
  const members = stayersOf(input, role)
  const unread = members.filter(isUnread)
  const pending = members.filter(
    (member) => !isUnread(member) && !isConfirmed(input, member) && !isOnTrial(input, member),
  )
  return {
    isProved: members.some((member) => isConfirmed(input, member)),
    /** A host that had rules and can't read them may be in a trial. */
    isTrying: members.some(
      (member) =>
        (isUnread(member) && hasFirewall(member)) || isOnTrial(input, member) || isOrdered(input, member),
    ),
    unread,
    /** Hosts that have outdated rules on trial. They are updated before any other host. */
    outdated: pending.filter(({ own }) => own.firewall.staged !== null),
    pending: pending.filter((member) => isReachable(input, member)),
    unreached: pending.filter((member) => !isReachable(input, member)),
  }
}

/**
 * Tries the rules on one agent first, then on all agents. Servers follow one at a time, once some host has
 * confirmed the rules.
 */
const next = (input: PlanInput): readonly Member[] => {
  const [agents, servers] = [standing(input, 'agent'), standing(input, 'server')]
  const mayAgents = agents.isProved ? agents.pending : agents.pending.slice(0, agents.isTrying ? 0 : 1)
  const isFirst = !agents.isProved && !servers.isProved && (agents.isTrying || agents.pending.length > 0)
  const [server] = servers.outdated.length > 0 ? servers.outdated : servers.pending
  const mayServers = isFirst || servers.isTrying || server === undefined ? [] : [server]
  return [
    ...mayServers,
    ...mayAgents,
    ...servers.unread,
    ...agents.unread,
    ...servers.unreached,
    ...agents.unreached,
  ]
}

/** Starts a trial of new firewall rules: on one host first, and never on two servers at a time. */
export const stageFirewall: Rule = {
  independent: true,
  decide: (input) =>
    input.spec.firewall === undefined
      ? { kind: 'done' }
      : perMember(input, next(input), (member) => decideHost(input, member)),
}
