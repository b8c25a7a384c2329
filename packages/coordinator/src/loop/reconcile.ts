import type { Forecast, PlanInput } from '@drover/protocol'
import type { Context } from '../context.ts'
import { decideRound } from '../core/loop/decide-round.ts'
import { planCluster } from '../core/planner/plan-cluster.ts'
import { isWindow } from '../core/planner/upgrade/window.ts'
import { membersOf } from '../core/planner/servers/members.ts'
import { waitStale } from '../core/planner/waits/wait.ts'
import { approvedRequests } from '../core/planner/requests.ts'
import { isActive } from '../core/run/run.ts'
import type { ClusterRow } from '../store/clusters.ts'
import { awaitsWindow } from '../world/awaits-window.ts'
import { readForecast } from '../store/forecasts.ts'
import type { RunRow } from '../store/runs.ts'
import { isRunStalled } from '../world/run-stalled.ts'
import { triedIn } from '../world/tried.ts'
import { openRequests } from '../world/world.ts'
import { askWitnesses } from './ask-witnesses.ts'
import { carryOutRound } from './carry-out-round.ts'
import { keepCopies } from './keep-copies.ts'
import { planInput, readContent } from './make-forecast.ts'
import { changesMembers, paceMembers } from './pace-members.ts'
import { withdrawUnanswered } from './requests.ts'
import { withStaleNodes } from './stale-nodes.ts'
import { restrainRound } from './restrain-round.ts'

/** Runs one round for a cluster: reads the state, decides, commits and sends orders. */
export const reconcile = async (context: Context, name: string): Promise<void> => {
  const cluster = context.world.clusters.get(name)
  if (cluster === undefined) return
  await withdrawUnanswered(context, name)
  const run = openRun(context, name)
  if (run === null) context.world.known.approved.delete(name)
  const forecast = run === null ? null : await approvedForecast(context, run)
  const isPaced = forecast !== null && needsPace(context, cluster, forecast)
  // The servers' next reports trigger the next round.
  if (isPaced && awaitsServers(context, cluster, forecast)) return
  const input = await withStaleNodes(context, inputOf(context, cluster, { forecast, isPaced }))
  const round = await restrainRound(context, cluster, decideRound(input, run, forecast))
  context.world.plans.set(name, round.plan)
  await carryOutRound(context, { cluster, run, round })
  // An upload occupies its host, so it isn't begun while a run makes progress.
  if (run === null || isRunStalled(context.world, name, context.now())) await keepCopies(context, cluster)
  if (run !== null) await askWitnesses(context, input)
}

/**
 * Whether a run changes etcd members and isn't just waiting for its upgrade window, which can take days. Once
 * there is work again, it is decided on fresh reports.
 */
const needsPace = (context: Context, cluster: ClusterRow, forecast: Forecast): boolean => {
  if (!changesMembers(forecast)) return false
  if (!awaitsWindow(context.world, cluster.name)) return true
  const { actions, waits } = planCluster(inputOf(context, cluster, { forecast, isPaced: false }))
  return actions.length > 0 || !waits.some(isWindow)
}

/**
 * Whether servers have yet to report. If no round has been planned since startup, this records the wait so
 * that the status shows it.
 */
const awaitsServers = (context: Context, cluster: ClusterRow, forecast: Forecast): boolean => {
  const awaited = paceMembers(context, cluster.settled.roles, forecast)
  const { plans } = context.world
  if (awaited.length > 0 && !plans.has(cluster.name)) {
    const input = inputOf(context, cluster, { forecast, isPaced: true })
    const waits = membersOf(input).flatMap((one) =>
      awaited.includes(one.id) ? [waitStale(one, input.now)] : [],
    )
    plans.set(cluster.name, { actions: [], waits, findings: [] })
  }
  return awaited.length > 0
}

/** The run of a cluster that may still send something, or null. */
const openRun = (context: Context, cluster: string): RunRow | null => {
  const run = context.world.runs.get(cluster)
  return run !== undefined && isActive(run) ? run : null
}

/**
 * Returns a run's approved plan. It is cached for all rounds of the run, because it may be large and never
 * changes.
 */
const approvedForecast = async ({ db, world: { known } }: Context, run: RunRow): Promise<Forecast> => {
  const before = known.approved.get(run.cluster)
  if (before?.id === run.forecast) return before.content
  const row = await readForecast(db, run.forecast)
  if (row === null) throw new Error(`plan ${run.forecast} is gone`)
  const content = readContent(row)
  known.approved.set(run.cluster, { id: run.forecast, content })
  return content
}

/**
 * Builds the planner's input. `isPaced` means that the servers report up to four times a second for an etcd
 * membership change.
 */
const inputOf = (
  context: Context,
  cluster: ClusterRow,
  { forecast, isPaced }: { readonly forecast: Forecast | null; readonly isPaced: boolean },
): PlanInput => {
  const { name, spec, settled } = cluster
  const requests = approvedRequests(openRequests(context.world, name), forecast)
  const input = planInput(context, name, { spec, settled, hosts: 'members', requests })
  return {
    ...input,
    tried: triedIn(context.world, name),
    ...(isPaced ? { isPaced } : {}),
    ...(forecast === null ? { isIdle: true } : {}),
  }
}
