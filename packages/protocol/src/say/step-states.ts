import type { ForecastShown } from '../resources/forecast.ts'
import type { OrderShown, RunShown } from '../resources/run.ts'
import type { Said } from '../said.ts'
import { alikeKey } from './alike.ts'

type Planned = ForecastShown['phases'][number]['lines'][number]

/** What has become of a step: its last attempt, nothing yet (null), or that it turned out not to be needed. */
export type StepState = OrderShown | 'skipped' | null

/** What has become of each planned step, and orders that are under way although no step foresaw them. */
export type StepStates = { readonly of: readonly StepState[]; readonly others: readonly OrderShown[] }

/** True for a step that failed, was refused or was abandoned. */
export const isUnsuccessful = ({ state }: Pick<OrderShown, 'state'>): boolean =>
  state === 'failed' || state === 'refused' || state === 'abandoned'

type Doing = { readonly kind: string; readonly host: string; readonly does: Said }

const keyOf = ({ kind, host, does }: Doing): string => `${host} ${kind} ${alikeKey(does)}`

/** Each thing that was begun, by what it is, as the last attempt at it and in the order of their beginning. */
const begunIn = (orders: readonly OrderShown[]): ReadonlyMap<string, OrderShown[]> => {
  const begun = new Map<string, OrderShown[]>()
  for (const order of orders.toSorted((a, b) => a.createdAt - b.createdAt)) {
    const same = begun.get(keyOf(order)) ?? []
    const isAgain = order.attempt > 1 || same.at(-1)?.state !== 'done'
    begun.set(keyOf(order), [...(isAgain ? same.slice(0, -1) : same), order])
  }
  return begun
}

/** Of each thing that a run has begun the last attempt: what was tried before it is history. */
export const lastAttempts = (orders: readonly OrderShown[]): readonly OrderShown[] =>
  [...begunIn(orders).values()].flat()

/** A step that was not begun although a later one of its host was, is not needed any more. */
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
 * Finds what a run has made of the steps of its plan. Where the same step is planned for a host twice, the
 * first that was begun is the first that was planned.
 */
export const statesOfSteps = (steps: readonly Planned[], run: RunShown | null): StepStates => {
  if (run === null) return { of: steps.map(() => null), others: [] }
  const begun = begunIn(run.orders)
  const of = steps.map((step): StepState => begun.get(keyOf(step))?.shift() ?? null)
  const others = [...begun.values()].flat().filter(({ state }) => state !== 'done')
  return { of: run.state === 'done' ? of.map((state) => state ?? 'skipped') : withSkipped(steps, of), others }
}
