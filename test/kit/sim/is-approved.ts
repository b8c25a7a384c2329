import { DroverError, type Forecast } from '@drover/protocol'
import { approve } from '../../../packages/coordinator/src/loop/approve.ts'
import type { StoredForecast } from '../../../packages/coordinator/src/loop/make-forecast.ts'
import type { SimCoordinator } from './coordinator.ts'

/**
 * Creates a plan and approves it. Returns false if it fails `isWanted`, is refused, or the coordinator dies
 * meanwhile.
 */
export const isApproved = async (
  coordinator: SimCoordinator,
  predict: () => Promise<StoredForecast>,
  isWanted: (forecast: Forecast) => boolean = () => true,
): Promise<boolean> => {
  const run = await coordinator
    .does(async () => {
      const { row, forecast } = await predict()
      return isWanted(forecast) ? approve(coordinator.context, { row, hash: row.hash, by: 'somebody' }) : null
    })
    .catch((error: unknown) => {
      if (error instanceof DroverError) return null
      throw error
    })
  return run !== null
}
