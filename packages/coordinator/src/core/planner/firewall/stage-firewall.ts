import {
  type Action,
  createMessage,
  firewallOf,
  formatMessage,
  type PlannerInput,
  type Rule,
  type RuleResult,
} from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import type { DesiredFirewall } from './ruleset.ts'
import {
  desiredFirewallOf,
  isFirewallConfirmed,
  isFirewallOnTrial,
  isFirewallUnreadable,
  waitFirewallReadable,
} from './firewall-state.ts'
import { type Member, remainingMembersOf } from '../cluster-state/members.ts'
import { decideForEachMember, type HostDecision, withWaits } from '../actions/rule-results.ts'
import { hasDroverFirewall } from '../cluster-state/host-state.ts'
import { isPreRestoreMember } from '../cluster-state/old-members.ts'
import { idsOf } from '../cluster-state/names.ts'
import { failedProbeWait, trialHostsWait, waitForTrialHosts } from './trial.ts'
import { isReachable } from '../cluster-state/freshness.ts'

/**
 * Caches the firewall.stage action per ruleset. Its key contains the whole ruleset, which is too costly to
 * rebuild in every planning round.
 */
const ACTION_CACHE = new WeakMap<DesiredFirewall, Action>()

const stage = (input: PlannerInput, { id, name, own }: Member, wanted: DesiredFirewall): Action => {
  const why = createMessage('why.firewall', {
    host: name,
    has: formatMessage(
      createMessage(own.firewall.active === null ? 'have.no-firewall' : 'have.older-firewall'),
    ),
  })
  const cached = ACTION_CACHE.get(wanted)
  if (cached !== undefined) return { ...cached, why }
  const windowMs = (firewallOf(input.spec)?.window ?? 0) * 1000
  const keep = wanted.keep.map((port) => ({ proto: 'tcp' as const, port }))
  const { nodes: _nodes, servers: _servers, ...ruleset } = wanted.ruleset
  const action = makeAction(['firewall.stage', id], { ruleset, members: wanted.ref, windowMs, keep }, why)
  ACTION_CACHE.set(wanted, action)
  return action
}

const decideHost = (input: PlannerInput, member: Member): HostDecision => {
  const wanted = desiredFirewallOf(input, member)
  if (wanted === null) return null
  if (isFirewallUnreadable(member)) return waitFirewallReadable(member)
  if (member.doubt !== undefined) return failedProbeWait(member, member.doubt)
  return waitForTrialHosts(input, member) ?? stage(input, member, wanted)
}

/**
 * True while a firewall.stage or firewall.commit step is in flight on the host. The host may report its trial
 * as over before that step has ended.
 */
const hasTrialOrder = (input: PlannerInput, { id }: Member): boolean =>
  input.open.some(
    ({ kind, host }) => host === id && (kind === 'firewall.stage' || kind === 'firewall.commit'),
  )

/** Groups one role's hosts by rollout status: confirmed, on trial, or still needing the rules. */
const rolloutStatusOf = (input: PlannerInput, role: Member['role']) => {
  const members = remainingMembersOf(input, role)
  // A restored cluster must start without the servers that it has lost, whatever they last reported.
  const isCurrent = (member: Member): boolean => member.online.value || !isPreRestoreMember(input, member)
  const current = members.filter(isCurrent)
  const unread = members.filter(isFirewallUnreadable)
  const pending = members.filter(
    (member) =>
      !isFirewallUnreadable(member) &&
      !isFirewallConfirmed(input, member) &&
      !isFirewallOnTrial(input, member),
  )
  return {
    isProved: members.some((member) => isFirewallConfirmed(input, member)),
    /** A host that has Drover's rules but can't read them now counts as trying new rules, because it might be. */
    trying: current.filter(
      (member) =>
        (isFirewallUnreadable(member) && hasDroverFirewall(member)) ||
        isFirewallOnTrial(input, member) ||
        hasTrialOrder(input, member),
    ),
    unread,
    /** Hosts that have outdated rules on trial. They are updated before any other host. */
    outdated: pending.filter((member) => member.own.firewall.staged !== null && isCurrent(member)),
    pending: pending.filter((member) => isReachable(input, member)),
    unreached: pending.filter((member) => !isReachable(input, member)),
  }
}

type RolloutStatus = ReturnType<typeof rolloutStatusOf>

/**
 * Tries the rules on one agent first, then on all agents. Servers follow one at a time, once some host has
 * confirmed the rules.
 */
const nextHosts = (agents: RolloutStatus, servers: RolloutStatus): readonly Member[] => {
  const nextAgents = agents.isProved
    ? agents.pending
    : agents.pending.slice(0, agents.trying.length > 0 ? 0 : 1)
  const isFirst = !agents.isProved && !servers.isProved && agents.trying.length + agents.pending.length > 0
  const [server] = servers.outdated.length > 0 ? servers.outdated : servers.pending
  const nextServers = isFirst || servers.trying.length > 0 || server === undefined ? [] : [server]
  return [
    ...nextServers,
    ...nextAgents,
    ...servers.unread,
    ...agents.unread,
    ...servers.unreached,
    ...agents.unreached,
  ]
}

/**
 * The rules may be why a host went offline in its trial, so the next hosts don't get them. They need a wait
 * of their own, because a run doesn't wait for an offline agent, and would end without their rules.
 */
const decide = (input: PlannerInput): RuleResult => {
  const agents = rolloutStatusOf(input, 'agent')
  const servers = rolloutStatusOf(input, 'server')
  const next = nextHosts(agents, servers)
  const result = decideForEachMember(input, next, (member) => decideHost(input, member))
  const trying = [...agents.trying, ...servers.trying]
  if (trying.length === 0 || trying.some(({ online }) => online.value) || result.kind === 'act') return result
  const held = [...agents.pending, ...servers.pending].find((member) => !next.includes(member))
  return held === undefined ? result : withWaits(result, [trialHostsWait(held, idsOf(trying))])
}

/** Starts a trial of new firewall rules: on one host first, and never on two servers at a time. */
export const stageFirewall: Rule = {
  independent: true,
  decide: (input) => (firewallOf(input.spec) === undefined ? { kind: 'done' } : decide(input)),
}
