import { DroverError, type Plan } from '@drover/protocol'
import { approvePlan } from '../../../packages/coordinator/src/clusters/plans/approve-plan.ts'
import type { StoredPlan } from '../../../packages/coordinator/src/clusters/plans/create-plan.ts'
import type { SimCoordinator } from './coordinator.ts'

/**
 * Creates a plan and approves it. Returns false if it fails `isWanted`, is refused, or the coordinator dies
 * meanwhile.
 */
export const tryApprove = async (
  coordinator: SimCoordinator,
  createPlan: () => Promise<StoredPlan>,
  isWanted: (plan: Plan) => boolean = () => true,
): Promise<boolean> => {
  const run = await coordinator
    .runIfAlive(async () => {
      const { row, plan } = await createPlan()
      return isWanted(plan) ? approvePlan(coordinator.context, { row, hash: row.hash, by: 'somebody' }) : null
    })
    .catch((error: unknown) => {
      if (error instanceof DroverError) return null
      throw error
    })
  return run !== null
}
