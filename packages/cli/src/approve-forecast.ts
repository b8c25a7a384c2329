import type { ForecastShown, RunShown } from '@drover/protocol'
import type { Io } from './io.ts'

/** Approves a plan. Sends the hash of the plan that the user saw, so that a changed plan is rejected. */
export const approveForecast = async (io: Io, forecast: ForecastShown): Promise<RunShown> => {
  const run = await io.client().call('forecast.approve', {
    params: { id: forecast.id },
    body: { hash: forecast.hash },
  })
  io.out(`Approved. Run ${run.id} has started; follow it with: drover status ${forecast.cluster}\n`)
  return run
}
