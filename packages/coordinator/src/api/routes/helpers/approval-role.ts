import { DroverError, type Plan, hasPermission } from '@drover/protocol'
import type { Context } from '../../../fleet/context.ts'
import { adminOnlyActionOf, IMPORTED_BINARY } from '../../../core/planner/admin-only.ts'
import type { Principal } from '../../../store/auth/api-tokens.ts'
import { readRequest } from '../../../store/requests.ts'

const BINARY_APPROVAL = adminOnlyActionOf({ requests: [], adminOnly: IMPORTED_BINARY }, [])
const BINARY_ADVICE =
  ': ask an admin to approve this, or to import the file with drover artifacts import FILE --version TAG, and then plan again'

/** Throws auth.forbidden unless the caller is an admin. A null `action` needs no admin. */
export const requireAdminFor = (action: string | null, { role }: Principal): void => {
  if (action === null || hasPermission(role, 'admin')) return
  const advice = action === BINARY_APPROVAL ? BINARY_ADVICE : ''
  throw new DroverError('auth.forbidden', `only the role admin can ${action}${advice}`)
}

/**
 * Throws auth.forbidden if the caller may not execute the plan, whether by approving it or by retrying or
 * resuming its run.
 */
export const requireApprovalRole = async (
  { db }: Pick<Context, 'db'>,
  plan: Plan,
  principal: Principal,
): Promise<void> => {
  const stored = await Promise.all(plan.requests.map((id) => readRequest(db, id)))
  const requests = stored.filter((request) => request !== null)
  requireAdminFor(adminOnlyActionOf(plan, requests), principal)
}
