import { setImmediate } from 'node:timers/promises'
import { ERRORS, type OrderShown, type RunShown } from '@drover/protocol'
import type { Context } from '../context.ts'
import { ABANDON_REASONS } from '../core/run/order.ts'
import { isOver } from '../core/run/run.ts'
import { type OrderSeen, readOrdersOfRuns } from '../store/orders.ts'
import type { RunRow } from '../store/runs.ts'
import { nameOf } from '../world/name-of.ts'
import type { World } from '../world/world.ts'
import { describe } from './forecast.ts'

type Steps = RunShown['orders']

/** The steps of this many finished runs are cached. Finished runs make up most of a long list. */
const MOST = 1_000
/** The steps of this many runs are read at once, before yielding to the event loop. */
const PAGE = 25

/** Builds the API view of each run's steps. Only runs that may still change are reread from the database. */
export const showSteps = async (
  { db, world }: Pick<Context, 'db' | 'world'>,
  runs: readonly RunRow[],
): Promise<ReadonlyMap<string, Steps>> => {
  const { steps: known } = world.known
  const shown = new Map(runs.flatMap(({ id }) => [[id, known.get(id)] as const]))
  const unknown = runs.filter(({ id }) => shown.get(id) === undefined)
  for (let from = 0; from < unknown.length; from += PAGE) {
    if (from > 0) await setImmediate()
    const page = unknown.slice(from, from + PAGE)
    const read = await readOrdersOfRuns(
      db,
      page.map(({ id }) => id),
    )
    for (const run of page) {
      const orders = (read.get(run.id) ?? []).map((order) => world.orders.get(order.id) ?? order)
      const steps = orders.map((order) => showOrder(world, order))
      shown.set(run.id, steps)
      if (isOver(run) && orders.every(({ endedAt }) => endedAt !== null)) remember(known, run.id, steps)
    }
  }
  return new Map([...shown].map(([id, steps = []]) => [id, steps]))
}

const remember = (known: Map<string, Steps>, id: string, steps: Steps): void => {
  if (known.size >= MOST) known.clear()
  known.set(id, steps)
}

const detailOf = ({ state, endedAt }: OrderSeen): string => {
  if (state.kind === 'abandoned')
    return `abandoned: ${ABANDON_REASONS[state.reason]}${endedAt === null ? '; it may still be running there' : ''}`
  return 'detail' in state ? state.detail : 'message' in state ? state.message : ''
}

const showOrder = (world: World, order: OrderSeen): OrderShown => {
  const { state } = order
  const code = state.kind === 'failed' || state.kind === 'refused' ? state.code : null
  return {
    id: order.id,
    kind: order.kind,
    host: nameOf(world, order.host),
    does: plainSaid(describe(order.kind, paramsOf(order))),
    attempt: order.attempt,
    state: state.kind,
    detail: detailOf(order),
    code,
    remedy: code === null ? null : ERRORS[code].remedy,
    evidence: state.kind === 'failed' ? state.evidence : '',
    createdAt: order.createdAt,
    endedAt: order.endedAt,
  }
}

const plainSaid = (said: ReturnType<typeof describe>): OrderShown['does'] => ({
  code: said.code,
  args: { ...said.args },
})

/**
 * Reads a step's params from its action key, because the order's bytes also contain secrets encrypted for the
 * host.
 */
const paramsOf = ({ actionKey }: OrderSeen): unknown =>
  JSON.parse(actionKey.slice(actionKey.indexOf('#') + 1))
