import { type ApiRole, DroverError, type Plan, hasPermission } from '@drover/protocol'
import type { Context } from '../../../fleet/context.ts'
import { adminOnlyActionOf } from '../../../core/planner/admin-only.ts'
import { readRequest } from '../../../store/requests.ts'

/**
 * Throws auth.forbidden if the role may not execute the plan, whether by approving it or by retrying or
 * resuming its run.
 */
export const requireApprovalRole = async (
  { db }: Pick<Context, 'db'>,
  plan: Plan,
  role: ApiRole,
): Promise<void> => {
  if (hasPermission(role, 'admin')) return
  const requests = await Promise.all(plan.requests.map((id) => readRequest(db, id)))
  const action = adminOnlyActionOf(
    plan,
    requests.filter((request) => request !== null),
  )
  if (action !== null) throw new DroverError('auth.forbidden', `only the role admin can ${action}`)
}
