import { type Forecast, type HostId, say } from '@drover/protocol'
import { commit } from '../commit.ts'
import type { Context } from '../context.ts'
import { leftBy } from '../core/run/run.ts'
import type { ClusterRow } from '../store/clusters.ts'
import type { RunRow } from '../store/runs.ts'
import { nameOf } from '../world/name-of.ts'
import { isHeard } from '../world/world.ts'
import { awaitOrders } from './await-orders.ts'
import { doAlone } from './do-alone.ts'
import { forecastRequest, type StoredForecast } from './make-forecast.ts'

/** A catch-up needs no new approval, because it is the remainder of an approved plan. */
const BY = 'catch-up'

/** Returns the hosts that a run skipped and that have since come back online or been removed. */
const backFrom = ({ world }: Context, run: RunRow): readonly HostId[] =>
  leftBy(run).filter((id) => {
    const host = world.hosts.get(id)
    return host === undefined || isHeard(world, host)
  })

const isQuiet = ({ phases }: Forecast): boolean => phases.every(({ lines }) => lines.length === 0)

/**
 * Only the changes that the skipped hosts missed were approved. Changes to any other host need the operator's
 * review.
 */
const against =
  (left: readonly HostId[]) =>
  ({ phases }: Forecast): string | null => {
    const others = phases
      .flatMap(({ lines }) => lines)
      .some(({ action: { change, host } }) => !left.includes(change ?? host))
    return others ? 'other hosts need changes too: apply the spec again' : null
  }

/** Removes hosts that need no changes from the run's list of skipped hosts. */
const settle = (context: Context, run: RunRow, back: readonly HostId[]): Promise<void> =>
  context.turn(async () => {
    const left = leftBy(run).filter((id) => !back.includes(id))
    if (context.world.runs.get(run.cluster) !== run) return
    await commit(context, {
      runs: [{ ...run, state: left.length === 0 ? { kind: 'done' } : { kind: 'done', left } }],
    })
    context.world.known.steps.delete(run.id)
  })

const predict = async (context: Context, cluster: ClusterRow): Promise<StoredForecast> => {
  await awaitOrders(context, cluster.name)
  return forecastRequest(context, { cluster, requests: [], by: BY })
}

/** Whether a host that the cluster's last run skipped is back online or was removed. */
export const isCatchUpDue = (context: Context, { name }: ClusterRow): boolean => {
  const run = context.world.runs.get(name)
  return run !== undefined && backFrom(context, run).length > 0
}

/**
 * Applies the changes that hosts missed while they were offline. It starts a separate run, which waits for
 * the upgrade window like any other.
 */
export const catchUp = async (context: Context, cluster: ClusterRow): Promise<void> => {
  const run = context.world.runs.get(cluster.name)
  if (run === undefined) return
  const back = backFrom(context, run)
  const made = await predict(context, cluster)
  if (isQuiet(made.forecast)) return settle(context, run, back)
  const hosts = back.map((id) => nameOf(context.world, id)).join(', ')
  await doAlone(context, cluster, {
    task: 'catch-up',
    by: BY,
    begun: say('run.catches-up', { hosts, run: run.id }),
    plan: async () => Promise.resolve(made),
    against: against(leftBy(run)),
  })
}
