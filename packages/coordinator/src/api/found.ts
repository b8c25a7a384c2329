import { DroverError, type ForecastShown } from '@drover/protocol'
import type { Context } from '../context.ts'
import type { StoredForecast } from '../loop/make-forecast.ts'
import { showForecast } from '../show/forecast.ts'
import type { ClusterRow } from '../store/clusters.ts'

/** Returns the cluster with the given name, or throws resource.unknown. */
export const foundCluster = (context: Context, name: string): ClusterRow => {
  const cluster = context.world.clusters.get(name)
  if (cluster === undefined) throw new DroverError('resource.unknown', `there is no cluster called ${name}`)
  return cluster
}

/** Builds the API response for a plan that was just created. */
export const shownForecast = (context: Context, made: StoredForecast): ForecastShown =>
  showForecast(context.world, made.row, { content: made.forecast, run: null })
