import type { PlanResponse, RunResponse } from '@drover/protocol'
import type { Io } from '../io.ts'

/** Approves a plan. Sends the hash of the plan that the user saw, so that a changed plan is rejected. */
export const approvePlan = async (io: Io, plan: PlanResponse): Promise<RunResponse> => {
  const run = await io.client().call('forecast.approve', {
    params: { id: plan.id },
    body: { hash: plan.hash },
  })
  io.out(`Approved. Run ${run.id} has started; follow it with: drover status ${plan.cluster}\n`)
  return run
}
