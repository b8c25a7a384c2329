import { createMessage, type PlannerInput, type RequestParams, type RuleResult } from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { mergeResults, ruleResult, collectDecisions } from '../actions/rule-results.ts'
import { type Member, membersOf } from '../cluster-state/members.ts'
import { restartPriorityOf } from '../host-setup/restart-order.ts'
import { batchSizeOf } from '../upgrade/batch.ts'
import { isMaintenanceWindowOpen } from '../upgrade/maintenance-window.ts'
import { evictPods, hasNodeOrder, needsEviction, serverWaits, undoDrain } from './node-steps.ts'
import {
  hasRebootOrder,
  missingAfterReboot,
  waitForReboot,
  waitForRebootWindow,
  waitUntilHealthy,
  waitUntilReachable,
} from './reboot-waits.ts'
import { requestedMembers } from './request.ts'

type Params = RequestParams<'reboot'>
type Target = Member & Params['hosts'][number]

/** How far a host has got. `begun`: its drain has started. `returning`: it has rebooted, and isn't in service. */
type Stage = 'pending' | 'begun' | 'rebooting' | 'returning' | 'done'

const isCordonedByRun = (input: PlannerInput, target: Target): boolean =>
  target.external.drained === true || hasNodeOrder(input, target)

const stageOf = (input: PlannerInput, target: Target): Stage => {
  const { boot = target.boot, node, evicted } = target.external
  if (boot !== target.boot)
    return missingAfterReboot(input, target) !== null || isCordonedByRun(input, target) ? 'returning' : 'done'
  if (hasRebootOrder(input, target)) return 'rebooting'
  return isCordonedByRun(input, target) || (node === 'cordoned' && evicted === true) ? 'begun' : 'pending'
}

type Stages = Partial<Readonly<Record<Stage, readonly Target[]>>>

const isServer = ({ role }: Member): boolean => role === 'server'

/**
 * An agent that can't be drained goes first: it is out of service already, and can take pods once it is back.
 * An offline one goes last, so that it doesn't hold up the others.
 */
const agentPriorityOf = ({ online, evicts }: Target): number => (online.value ? Number(evicts) : 2)

/** Picks whose turn it is: one server at a time with the leader last, then the agents in batches. */
const nextTargets = (input: PlannerInput, stages: Stages): readonly Target[] => {
  const { pending = [], begun = [], rebooting = [], returning = [] } = stages
  const away = [...rebooting, ...returning]
  const [server] = [
    ...begun.filter(isServer),
    ...pending.filter(isServer).toSorted((a, b) => restartPriorityOf(input, a) - restartPriorityOf(input, b)),
  ]
  if (server !== undefined) return away.length === 0 ? [server] : []
  if (away.some(isServer)) return []
  const room = batchSizeOf(input, membersOf(input, 'agent').length) - away.length
  const agents = [...begun, ...pending.toSorted((a, b) => agentPriorityOf(a) - agentPriorityOf(b))]
  return agents.slice(0, Math.max(0, room))
}

const advance = (input: PlannerInput, params: Params, target: Target): RuleResult => {
  if (hasNodeOrder(input, target)) return { kind: 'done' }
  const unreachable = waitUntilReachable(input, target, params.timeoutMinutes * 60_000)
  // A voter also waits for the other servers in the request, because their own reboots were meant to repair
  // them.
  const needed = target.membership === 'voter' ? params.hosts.map(({ id }) => id) : []
  const waits = unreachable ? [unreachable] : serverWaits(input, [...params.voters, ...needed], target)
  if (waits.length > 0) return ruleResult([], waits)
  if (needsEviction(target)) return evictPods(input, target, 'why.drain.reboot')
  const why = createMessage('why.reboot', { host: target.name })
  return ruleResult([makeAction(['host.reboot', target.id], { boot: target.boot }, why)], [])
}

/**
 * Keeps only one drain at a time, because a host may have to take the pods of the host that was drained
 * before it.
 */
const withOneDrain = (input: PlannerInput, targets: readonly Target[]): readonly Target[] => {
  const isDraining = input.open.some(({ kind }) => kind === 'node.drain')
  const first = isDraining ? undefined : targets.find(needsEviction)
  return targets.filter((target) => target === first || !needsEviction(target))
}

const isOutsideWindow = ({ spec, view, now }: PlannerInput, { inWindow }: Params): boolean =>
  inWindow === true && view.facts.window?.value !== 'open' && !isMaintenanceWindowOpen(spec, now)

const finish = (input: PlannerInput, target: Target, limit: number): RuleResult => {
  const wait = waitUntilHealthy(input, target, limit)
  if (wait !== null) return ruleResult([], [wait])
  return hasNodeOrder(input, target) ? { kind: 'done' } : undoDrain(input, target, 'why.uncordon.rebooted')
}

/** Takes each host through its drain, reboot, health check and uncordon. */
export const rebootHosts = (input: PlannerInput, params: Params): RuleResult => {
  const stages: Stages = Object.groupBy(requestedMembers(input, params.hosts), (one) => stageOf(input, one))
  const { pending = [], begun = [], rebooting = [], returning = [] } = stages
  const limit = params.timeoutMinutes * 60_000
  const isClosed = isOutsideWindow(input, params)
  const isIdle = begun.length + rebooting.length + returning.length === 0
  if (isClosed && isIdle && pending.length > 0) return ruleResult([], [waitForRebootWindow(input, pending)])
  const next = nextTargets(input, isClosed ? { ...stages, pending: [] } : stages)
  return mergeResults([
    collectDecisions(rebooting.map((target) => waitForReboot(input, target, limit))),
    ...returning.map((target) => finish(input, target, limit)),
    ...withOneDrain(input, next).map((target) => advance(input, params, target)),
  ])
}
