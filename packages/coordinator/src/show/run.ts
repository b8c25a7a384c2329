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

/** A run as the API shows it: its orders with their newest progress, and what it waits for now. */
export const showRun = async (context: Context, run: RunRow): Promise<RunShown> => {
  const steps = await showSteps(context, [run])
  return shown(context.world, await counted(context, run), steps.get(run.id) ?? [])
}

/** Runs as {@link showRun} does; others get their turn in between. */
export const showRuns = async (context: Context, runs: readonly RunRow[]): Promise<RunShown[]> => {
  const steps = await showSteps(context, runs)
  const all: Counted[] = []
  for (const run of runs) all.push(await counted(context, run))
  return inPieces(all, (run) => shown(context.world, run, steps.get(run.id) ?? []))
}

type Counted = RunRow & { readonly planned: number }

/** A run with how many steps its plan has: older versions didn't count them. */
const counted = async ({ db }: Context, run: RunRow): Promise<Counted> => {
  if (run.planned !== undefined) return { ...run, planned: run.planned }
  const row = await readForecast(db, run.forecast)
  return { ...run, planned: row === null ? 0 : stepsIn(readContent(row)) }
}

/**
 * By its steps, which are the same object each time for a run that is over, and another one for any that may
 * still change.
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

/** What the drover command is asked, and has not answered: a question that was put again has another id. */
const dialsOf = ({ trials }: World, cluster: string): DialShown[] =>
  [...trials].flatMap(([host, trial]) => {
    const asked = trial.cluster === cluster ? trial.asked.get('operator') : undefined
    return asked === undefined || asked.id === null || asked.reached !== null
      ? []
      : [{ id: asked.id, host, ip: asked.ip, ports: [...asked.ports] }]
  })
