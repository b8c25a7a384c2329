import type { PlanResponse } from '../resources/plan.ts'
import type { OrderResponse, RunResponse } from '../resources/run.ts'
import type { Message } from '../message.ts'
import { similarityKey } from '../messages/group-similar.ts'

type PlanLine = PlanResponse['phases'][number]['lines'][number]

/**
 * A planned step's progress: its latest attempt on the host, `skipped` if it turned out to be unnecessary, or
 * null if it has not started.
 */
export type StepState = OrderResponse | 'skipped' | null

/**
 * The state of each planned step, plus the unfinished steps that were sent to hosts although they were not in
 * the plan.
 */
type StepStates = { readonly of: readonly StepState[]; readonly others: readonly OrderResponse[] }

/** True for a step that failed, was refused or was abandoned. */
export const isStepUnsuccessful = ({ state }: Pick<OrderResponse, 'state'>): boolean =>
  state === 'failed' || state === 'refused' || state === 'abandoned'

type StepIdentity = { readonly kind: string; readonly host: string; readonly does: Message }

const keyOf = ({ kind, host, does }: StepIdentity): string => `${host} ${kind} ${similarityKey(does)}`

/** Groups the step executions (orders) by step, in start order. A retry replaces the attempt before it. */
const latestAttemptsByStep = (orders: readonly OrderResponse[]): ReadonlyMap<string, OrderResponse[]> => {
  const started = new Map<string, OrderResponse[]>()
  for (const order of orders.toSorted((a, b) => a.createdAt - b.createdAt)) {
    const same = started.get(keyOf(order)) ?? []
    const isRetry = order.attempt > 1 || same.at(-1)?.state !== 'done'
    started.set(keyOf(order), [...(isRetry ? same.slice(0, -1) : same), order])
  }
  return started
}

/** Returns the latest attempt at each step that a run has started. */
export const latestStepAttempts = (orders: readonly OrderResponse[]): readonly OrderResponse[] =>
  [...latestAttemptsByStep(orders).values()].flat()

/** Marks a step as skipped if it never started although a later step on its host did. */
const withSkipped = (steps: readonly PlanLine[], states: readonly StepState[]): readonly StepState[] => {
  const reached = new Set<string>()
  return states
    .toReversed()
    .map((state, at): StepState => {
      const host = steps.at(-1 - at)?.host ?? ''
      if (state === null && reached.has(host)) return 'skipped'
      if (state !== null) reached.add(host)
      return state
    })
    .toReversed()
}

/**
 * Matches the steps that were sent to hosts (orders) to the steps of the plan. If a step is planned twice for
 * a host, they are matched in sequence.
 */
export const matchStepsToOrders = (steps: readonly PlanLine[], run: RunResponse | null): StepStates => {
  if (run === null) return { of: steps.map(() => null), others: [] }
  const started = latestAttemptsByStep(run.orders)
  const of = steps.map((step): StepState => started.get(keyOf(step))?.shift() ?? null)
  const others = [...started.values()].flat().filter(({ state }) => state !== 'done')
  return { of: run.state === 'done' ? of.map((state) => state ?? 'skipped') : withSkipped(steps, of), others }
}

/** Counts a run's finished steps. Kubeconfig requests served during the run are not part of it. */
export const countDoneSteps = (run: RunResponse): number =>
  run.orders.filter((order) => order.state === 'done' && order.kind !== 'kubeconfig.read').length

const countOpenSteps = (run: RunResponse): number =>
  run.orders.filter((order) => order.endedAt === null && order.kind !== 'kubeconfig.read').length

/**
 * Returns a run's total number of steps. Host reports can call for more than the plan lists, and a run that
 * is done may have needed fewer.
 */
export const countTotalSteps = (run: RunResponse): number =>
  run.state === 'done'
    ? countDoneSteps(run)
    : Math.max(run.planned, countDoneSteps(run) + countOpenSteps(run))
