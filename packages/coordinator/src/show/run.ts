import type { DialShown, RunShown } from '@drover/protocol'
import type { Context } from '../context.ts'
import { inPieces } from '../in-pieces.ts'
import { readContent } from '../loop/make-forecast.ts'
import { leftBy } from '../core/run/run.ts'
import { readForecast, stepsIn } from '../store/forecasts.ts'
import type { RunRow } from '../store/runs.ts'
import { nameOf } from '../world/name-of.ts'
import type { World } from '../world/world.ts'
import { showSteps } from './steps.ts'
import { showWait } from './wait.ts'
import { wayBack } from './way-back.ts'

/** Builds a run's API response: its orders with their latest progress, and its current waits. */
export const showRun = async (context: Context, run: RunRow): Promise<RunShown> => {
  const steps = await showSteps(context, [run])
  return shown(context.world, await counted(context, run), steps.get(run.id) ?? [])
}

/** Like {@link runView} for many runs, yielding to the event loop in between. */
export const showRuns = async (context: Context, runs: readonly RunRow[]): Promise<RunShown[]> => {
  const steps = await showSteps(context, runs)
  const all: Counted[] = []
  for (const run of runs) all.push(await counted(context, run))
  return inPieces(all, (run) => shown(context.world, run, steps.get(run.id) ?? []))
}

type Counted = RunRow & { readonly planned: number }

/** Adds the plan's step count to a run, because older versions didn't store it. */
const counted = async ({ db }: Context, run: RunRow): Promise<Counted> => {
  if (run.planned !== undefined) return { ...run, planned: run.planned }
  const row = await readForecast(db, run.forecast)
  return { ...run, planned: row === null ? 0 : stepsIn(readContent(row)) }
}

/**
 * Caches run views by their orders array, which is the same object for a finished run and a new one for a run
 * that may still change.
 */
const SHOWN = new WeakMap<RunShown['orders'], RunShown>()

const shown = (world: World, run: Counted, orders: RunShown['orders']): RunShown => {
  const made = SHOWN.get(orders) ?? show(world, run, orders)
  SHOWN.set(orders, made)
  return made
}

const show = (world: World, run: Counted, orders: RunShown['orders']): RunShown => {
  const since = world.waiting.get(run.cluster)
  const isOpen = world.runs.get(run.cluster)?.id === run.id && run.endedAt === null
  const back = wayBack(world, run)
  const left = leftBy(run)
  const waits = isOpen ? (world.plans.get(run.cluster)?.waits ?? []) : []
  return {
    id: run.id as RunShown['id'],
    cluster: run.cluster,
    forecast: run.forecast as RunShown['forecast'],
    state: run.state.kind,
    said: 'said' in run.state ? { code: run.state.said.code, args: { ...run.state.said.args } } : null,
    ...(back === null ? {} : { back: { code: back.code, args: { ...back.args } } }),
    ...(left.length === 0 ? {} : { left: left.map((id) => nameOf(world, id)) }),
    approvedBy: run.approvedBy,
    startedAt: run.startedAt,
    endedAt: run.endedAt,
    planned: run.planned,
    orders,
    waits: waits.map((wait) => showWait(world, wait, since?.get(wait.key) ?? null)),
    dials: isOpen ? dialsOf(world, run.cluster) : [],
  }
}

/** Returns the probes that the CLI hasn't answered yet. A repeated probe request has a new ID. */
const dialsOf = ({ trials }: World, cluster: string): DialShown[] =>
  [...trials].flatMap(([host, trial]) => {
    const asked = trial.cluster === cluster ? trial.asked.get('operator') : undefined
    return asked === undefined || asked.id === null || asked.reached !== null
      ? []
      : [{ id: asked.id, host, ip: asked.ip, ports: [...asked.ports] }]
  })
