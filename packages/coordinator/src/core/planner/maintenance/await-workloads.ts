// Holds back every drain, reboot and OS update, whichever rule wants it, until the workloads can afford it.
import type {
  Action,
  HostId,
  InFlightOrder,
  InterruptedHost,
  Json,
  PlannerInput,
  Round,
  RunWorkloads,
  Wait,
  WorkloadReading,
} from '@drover/protocol'
import type { NodeWorkloads } from '@drover/protocol/inspections'
import { actionKey } from '../actions/action.ts'
import { nextRoleOf } from '../cluster-state/role-changes.ts'
import { isApiUp } from '../cluster-state/servers.ts'
import { maintenanceRequestOf } from './request.ts'
import {
  readingOf,
  waitForBaseline,
  waitForRebuild,
  waitForSharedWorkloads,
  waitsForNewlyDown,
  waitsForRecovery,
  workloadLimitsOf,
} from './workload-waits.ts'

type Draft = Omit<Round, 'findings'>
type Step = Action | InFlightOrder

/** Returns the host whose pods a step may interrupt. */
export const hostInterruptedBy = (step: Step): HostId | undefined => {
  if (step.kind === 'node.drain') return step.params.member
  return step.kind === 'host.reboot' || step.kind === 'packages.upgrade' ? step.host : undefined
}

const hostMaintainedBy = (step: Step): HostId | undefined =>
  step.kind === 'k3s.start'
    ? step.host
    : step.kind === 'node.uncordon'
      ? step.params.member
      : hostInterruptedBy(step)

const interruptedOf = ({ workloads }: PlannerInput) =>
  Object.entries(workloads?.interrupted ?? {}) as [HostId, InterruptedHost][]

/** A host that changes its role leaves the cluster, and its pods return only when it has joined again. */
const isRejoining = ({ resolved, view }: PlannerInput, id: HostId): boolean =>
  nextRoleOf(resolved, id) !== undefined || view.hosts[id]?.own.k3s?.wasActive !== true

/**
 * True while a host's maintenance is in progress. Pods that can run only on that host can't come back until
 * the maintenance ends.
 */
const isAway = (input: PlannerInput, draft: Draft, [id, { returns }]: [HostId, InterruptedHost]): boolean =>
  [...input.open, ...draft.actions].some((step) => hostMaintainedBy(step) === id) ||
  (returns && (input.view.hosts[id]?.external.drained === true || isRejoining(input, id))) ||
  draft.waits.some(({ kind, on }) => (kind === 'reboot' || kind === 'rebooted') && on.includes(id))

const isDraining = ({ open }: PlannerInput, id?: HostId): boolean =>
  open.some((order) => order.kind === 'node.drain' && (id === undefined || order.params.member === id))

const returnsToService = (input: PlannerInput, action: Action, id: HostId): boolean => {
  if (nextRoleOf(input.resolved, id) !== undefined) return true
  const { node, drained } = input.view.hosts[id]?.external ?? {}
  if (action.kind === 'node.drain' && action.params.returns !== true) return false
  return maintenanceRequestOf(input)?.kind !== 'drain' && (node !== 'cordoned' || drained === true)
}

/**
 * Returns the number of ready pods that a workload has to get back to. The current number may be too low
 * while another host is in maintenance, so the counts from before that maintenance are used too.
 */
const readyBefore = (input: PlannerInput, { name, ready }: NodeWorkloads['workloads'][number]): number =>
  Math.max(
    ready,
    ...interruptedOf(input).map(
      ([, { before }]) => before.workloads.find((one) => one.name === name)?.ready ?? 0,
    ),
  )

/**
 * Returns what to remember when this action is sent, or null without a report. If the Node stays out of
 * service, neither its DaemonSet pods nor its Longhorn replicas come back.
 */
export const baselineFor = (
  input: PlannerInput,
  action: Action,
  id: HostId,
): Omit<InterruptedHost, 'boot'> | null => {
  const found = readingOf(input, id, 'before')?.found
  if (found === undefined) return null
  const returns = returnsToService(input, action, id)
  const limits = workloadLimitsOf(input.spec)
  const workloads = found.workloads
    .filter(({ isDaemonSet }) => limits.workloads > 0 && (returns || !isDaemonSet))
    .map((one) => (one.isDaemonSet ? one : { ...one, ready: readyBefore(input, one) }))
  return {
    returns,
    before: {
      containers: found.containers,
      workloads,
      volumes: returns && limits.volumes > 0 ? found.volumes : [],
    },
  }
}

/**
 * True if a host's workloads must be recorded before its maintenance. If the API or the Node is down,
 * workloads can't be inspected or protected, and a reboot may be the fix.
 */
const needsBaseline = (input: PlannerInput, id: HostId): boolean => {
  const node = input.view.hosts[id]?.external.node
  const isWanted = Object.values(workloadLimitsOf(input.spec)).some((limit) => limit > 0)
  return (
    input.workloads?.canInspect === true &&
    isWanted &&
    isApiUp(input) &&
    (node === 'ready' || node === 'cordoned')
  )
}

/**
 * Lists the workloads and volumes that a host shares with another host that is in maintenance. A workload is
 * left out if its pods are known to be ready elsewhere.
 */
const sharedWith = (
  input: PlannerInput,
  own: NodeWorkloads,
  [id, other]: [HostId, NodeWorkloads],
): readonly string[] => {
  const late = readingOf(input, id, 'away')?.late?.workloads ?? other.workloads
  const shared = [
    ...own.workloads.filter(({ name, isDaemonSet }) => !isDaemonSet && late.some((one) => one.name === name)),
    ...own.volumes.filter(({ name }) => other.volumes.some((one) => one.name === name)),
  ]
  return shared.map(({ name }) => name)
}

const withKeepReady = (input: PlannerInput, action: Action, before: NodeWorkloads): Action => {
  const workloads = before.workloads.filter(({ ready }) => ready > 1).map(({ name }) => name)
  if (action.kind !== 'node.drain' || workloads.length === 0) return action
  const params = {
    ...action.params,
    keepReady: { workloads, seconds: workloadLimitsOf(input.spec).workloads / 1000 },
  }
  return { ...action, params, key: actionKey(action.kind, action.host, params as Json) }
}

/** `away` has the hosts in maintenance. Hosts whose maintenance starts in this round are added to it. */
type Gate = { readonly away: Map<HostId, NodeWorkloads>; readonly isRecovering: boolean }

const admitNewHost = (input: PlannerInput, gate: Gate, [action, id]: [Action, HostId]): Partial<Draft> => {
  if (gate.isRecovering) return {}
  if (!needsBaseline(input, id)) return { actions: [action] }
  // A report from during a drain would miss pods that are about to move to this host.
  if (isDraining(input)) return {}
  const before = baselineFor(input, action, id)?.before
  if (before === undefined) return { waits: [waitForBaseline(input, id)] }
  const rebuild = action.kind === 'packages.upgrade' ? null : waitForRebuild(input, id)
  if (rebuild !== null) return { waits: [rebuild] }
  // An OS update stops no pods, so its batch stays together.
  const shared = [...(action.kind === 'packages.upgrade' ? [] : gate.away)]
    .map((other) => [other[0], sharedWith(input, before, other)] as const)
    .filter(([, names]) => names.length > 0)
  if (shared.length > 0) return { waits: [waitForSharedWorkloads(input, id, new Map(shared))] }
  gate.away.set(id, before)
  return { actions: [withKeepReady(input, action, before)] }
}

const admit = (input: PlannerInput, gate: Gate, action: Action): Partial<Draft> => {
  const id = hostInterruptedBy(action)
  if (id === undefined) return { actions: [action] }
  const begun = input.workloads?.interrupted[id]
  if (begun === undefined) return admitNewHost(input, gate, [action, id])
  // A drain in flight has different params than this action, so the planner rules don't recognise the action
  // as a repeat by its key.
  const isRepeated = action.kind === 'node.drain' && isDraining(input, id)
  return { actions: isRepeated ? [] : [withKeepReady(input, action, begun.before)] }
}

/**
 * Before a host's maintenance starts, a server reports which workloads and volumes depend on the host. The
 * host then waits while an earlier host's workloads aren't back. Two hosts with replicas of the same workload
 * or volume aren't taken down together.
 */
export const awaitWorkloads = <D extends Draft>(input: PlannerInput, draft: D): D => {
  if (input.workloads === undefined) return draft
  const { true: away = [], false: back = [] } = Object.groupBy(
    interruptedOf(input),
    (one) => `${isAway(input, draft, one)}` as const,
  )
  const own = back.flatMap(([id]) => waitsForRecovery(input, id))
  const recovery = own.length > 0 || away.length > 0 ? own : waitsForNewlyDown(input)
  const gate = {
    away: new Map(away.map(([id, { before }]) => [id, before])),
    isRecovering: recovery.length > 0,
  }
  const results = draft.actions.map((action) => admit(input, gate, action))
  return {
    ...draft,
    actions: results.flatMap(({ actions = [] }) => actions),
    waits: [...draft.waits, ...recovery, ...results.flatMap(({ waits = [] }) => waits)],
  }
}

type WantedReading = readonly [HostId, WorkloadReading['phase']]

const wantedBy = (input: PlannerInput, { kind, on }: Wait): readonly WantedReading[] => {
  if (kind === 'workloads' || kind === 'volumes') return on.map((id) => [id, 'back'])
  if (kind === 'restored-workloads') return on.map((id) => [id, 'restored'])
  if (!['workloads-before', 'volumes-before', 'workloads-shared'].includes(kind)) return []
  // Only the pods of a drained host can be ready elsewhere before it is back.
  const drained = on.slice(1).filter((id) => input.view.hosts[id]?.external.node === 'cordoned')
  return [
    ...on.slice(0, 1).map((id): WantedReading => [id, 'before']),
    ...drained.map((id): WantedReading => [id, 'away']),
  ]
}

/** Returns the readings that a round's waits depend on, without those that were made for another phase. */
export const readingsWantedBy = (input: PlannerInput, waits: readonly Wait[]): RunWorkloads['readings'] =>
  Object.fromEntries(
    waits
      .flatMap((wait) => wantedBy(input, wait))
      .map(([id, phase]) => [id, readingOf(input, id, phase) ?? { phase }]),
  )
