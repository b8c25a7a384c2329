import type { ForecastShown } from '../resources/forecast.ts'
import type { OrderShown, RunShown } from '../resources/run.ts'
import type { Said } from '../said.ts'
import { alikeKey } from './alike.ts'

type Planned = ForecastShown['phases'][number]['lines'][number]

/**
 * A planned step's progress: its latest order, `skipped` if it turned out to be unnecessary, or null if it
 * has not started.
 */
export type StepState = OrderShown | 'skipped' | null

/** The state of each planned step, plus unfinished orders that were not in the plan. */
export type StepStates = { readonly of: readonly StepState[]; readonly others: readonly OrderShown[] }

/** True for a step that failed, was refused or was abandoned. */
export const isUnsuccessful = ({ state }: Pick<OrderShown, 'state'>): boolean =>
  state === 'failed' || state === 'refused' || state === 'abandoned'

type Doing = { readonly kind: string; readonly host: string; readonly does: Said }

const keyOf = ({ kind, host, does }: Doing): string => `${host} ${kind} ${alikeKey(does)}`

/** Groups orders by step, in start order, keeping only the latest attempt of each. */
const begunIn = (orders: readonly OrderShown[]): ReadonlyMap<string, OrderShown[]> => {
  const begun = new Map<string, OrderShown[]>()
  for (const order of orders.toSorted((a, b) => a.createdAt - b.createdAt)) {
    const same = begun.get(keyOf(order)) ?? []
    const isAgain = order.attempt > 1 || same.at(-1)?.state !== 'done'
    begun.set(keyOf(order), [...(isAgain ? same.slice(0, -1) : same), order])
  }
  return begun
}

/** Returns the latest attempt at each step that a run has started. */
export const lastAttempts = (orders: readonly OrderShown[]): readonly OrderShown[] =>
  [...begunIn(orders).values()].flat()

/** Marks a step as skipped if it never started although a later step on its host did. */
const withSkipped = (steps: readonly Planned[], states: readonly StepState[]): readonly StepState[] => {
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
 * Matches a run's orders to the steps of its plan. If a step is planned twice for a host, the orders are
 * matched in sequence.
 */
export const statesOfSteps = (steps: readonly Planned[], run: RunShown | null): StepStates => {
  if (run === null) return { of: steps.map(() => null), others: [] }
  const begun = begunIn(run.orders)
  const of = steps.map((step): StepState => begun.get(keyOf(step))?.shift() ?? null)
  const others = [...begun.values()].flat().filter(({ state }) => state !== 'done')
  return { of: run.state === 'done' ? of.map((state) => state ?? 'skipped') : withSkipped(steps, of), others }
}
