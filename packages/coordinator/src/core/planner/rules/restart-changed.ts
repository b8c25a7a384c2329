import type { Action, PlanInput, Rule, RuleResult, Wait } from '@drover/protocol'
import { isApiUp, speakerOf } from '../servers/api-up.ts'
import { isAway } from '../servers/away.ts'
import { isOnEtcd } from '../servers/datastore.ts'
import { votelessBeside } from '../servers/in-turn.ts'
import { type Member, stayersOf, seedOf } from '../servers/members.ts'
import { awaitUpgraded } from '../upgrade/await-upgraded.ts'
import { batchOf } from '../upgrade/batch.ts'
import { drainFirst } from '../upgrade/drain.ts'
import { isUpgrade } from '../upgrade/is-upgrade.ts'
import { drainOf, isBeingConfigured } from '../servers/under-way.ts'
import { heldByWindow, waitWindow } from '../upgrade/window.ts'
import { perMember, type HostDecision } from './per-member.ts'
import { lacks } from '../actions/prepared.ts'
import { ruleResult } from './rule-result.ts'
import { serverBefore } from '../actions/server-before.ts'
import { needsRestart, startAction } from '../actions/start-action.ts'
import { waitAway } from '../waits/wait-away.ts'
import { waitApi, waitCa, waitServerFirst } from '../waits/wait.ts'
import { waitQuorum } from '../waits/wait-quorum.ts'

const restart = (input: PlanInput, member: Member): HostDecision => {
  const server = member.role === 'agent' ? serverBefore(input, member) : undefined
  if (server !== undefined) return { wait: waitServerFirst(member, server) }
  const unclear = member.role === 'agent' ? waitCa(input) : null
  if (unclear !== null) return { wait: unclear }
  const silent = isOnEtcd(input) && member.membership === 'voter' ? votelessBeside(input, member.id) : []
  return silent.length > 0
    ? { wait: waitQuorum(input, member, { silent, code: 'wait.quorum' }) }
    : { action: drainFirst(input, member) ?? startAction(input, member, true) }
}

/** Hosts are drained one at a time, because each takes on the pods of the previous one. */
const oneDrain = (input: PlanInput, actions: readonly Action[]): readonly Action[] => {
  const drains = actions.filter(({ kind }) => kind === 'node.drain')
  const first =
    drains.find(({ change }) => change !== null && drainOf(input, change) !== undefined) ?? drains[0]
  return actions.filter((action) => action.kind !== 'node.drain' || action === first)
}

/**
 * A non-voting or already drained server restarts first. The etcd leader restarts last, so that there is only
 * one election.
 */
const turnOf = (input: PlanInput, { id, membership, heard }: Member): number => {
  if ((isOnEtcd(input) && membership !== 'voter') || heard.drained === true) return 0
  return id === input.view.facts.leader?.value ? 2 : 1
}

/** Picks the server to restart next. */
const nextServer = (input: PlanInput, due: readonly Member[]): readonly Member[] =>
  due
    .filter(({ role }) => role === 'server')
    .toSorted((a, b) => turnOf(input, a) - turnOf(input, b))
    .slice(0, 1)

/**
 * Picks the next batch of agents, plus one of those that are waiting for a server, so that the wait is shown.
 */
const nextAgents = (input: PlanInput, due: readonly Member[]): readonly Member[] => {
  const agents = due.filter(({ role }) => role === 'agent')
  const free = agents.filter((agent) => serverBefore(input, agent) === undefined)
  const waiting = agents.find((agent) => serverBefore(input, agent) !== undefined)
  return [...batchOf(input, free), ...(waiting === undefined ? [] : [waiting])]
}

/** The members that may restart now, and the waits of the others. */
type Due = { readonly due: readonly Member[]; readonly waits: readonly Wait[] }

/**
 * An upgrade proceeds only within its window, and while every upgraded host is healthy. Offline agents
 * restart when they are back.
 */
const dueNow = (input: PlanInput): Due => {
  const all = stayersOf(input).filter(
    (member) => needsRestart(input, member) && lacks(input, member) === null,
  )
  const away = all.filter((member) => isAway(input, member))
  const changed = all.filter((member) => !away.includes(member))
  const late = awaitUpgraded(input, !changed.some(isUpgrade))
  const held = heldByWindow(input, changed)
  return {
    due: changed.filter((member) => !held.includes(member) && (late.length === 0 || !isUpgrade(member))),
    waits: [...(held.length === 0 ? [] : [waitWindow(input, held)]), ...late, ...away.map(waitAway)],
  }
}

const decide = (input: PlanInput): RuleResult => {
  const { due, waits } = dueNow(input)
  const servers = nextServer(input, due)
  // A server that is still getting its settings isn't due yet, but it restarts before the agents too.
  const isServersTurn =
    servers.length > 0 || stayersOf(input, 'server').some(({ id }) => isBeingConfigured(input, id))
  const agents = isServersTurn ? [] : nextAgents(input, due)
  const seed = seedOf(input)
  if (agents.length > 0 && seed !== undefined && !isApiUp(input))
    return ruleResult([], [...waits, waitApi(speakerOf(input, seed))])
  const next = perMember(input, [...servers, ...agents], (member) => restart(input, member))
  return next.kind === 'done'
    ? ruleResult([], waits)
    : ruleResult(next.kind === 'act' ? oneDrain(input, next.actions) : [], [...waits, ...next.waits])
}

/**
 * Restarts k3s where it runs with outdated settings: servers one by one (on etcd, only while all others
 * vote), then agents in batches.
 */
export const restartChanged: Rule = { independent: false, decide }
