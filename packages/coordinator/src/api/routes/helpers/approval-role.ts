import { DroverError, type Plan, hasPermission } from '@drover/protocol'
import type { Context } from '../../../fleet/context.ts'
import { isBinaryApproval } from '../../../core/approval-rights.ts'
import { adminOnlyActionOf } from '../../../core/planner/admin-only.ts'
import { readTokensWithBinaryRight } from '../../../fleet/binary-right.ts'
import type { Principal } from '../../../store/auth/api-tokens.ts'
import { readRequest } from '../../../store/requests.ts'

type Deps = Pick<Context, 'db'>

/** Which admin-only actions a caller may take. */
export type AdminRights = 'all' | 'imported-binary' | 'none'

export const readAdminRights = async ({ db }: Deps, { role, token }: Principal): Promise<AdminRights> => {
  if (hasPermission(role, 'admin')) return 'all'
  const holders = await readTokensWithBinaryRight(db)
  return holders.some(({ id }) => id === token?.id) ? 'imported-binary' : 'none'
}

/** Throws auth.forbidden unless the rights cover every action. A null entry is an action that needs no admin. */
export const requireAdminRights = (rights: AdminRights, actions: readonly (string | null)[]): void => {
  const needed = rights === 'all' ? [] : actions.filter((action) => action !== null)
  const other = needed.find((action) => !isBinaryApproval(action))
  if (other !== undefined) throw new DroverError('auth.forbidden', `only the role admin can ${other}`)
  const [binary] = needed
  if (binary !== undefined && rights === 'none')
    throw new DroverError(
      'auth.forbidden',
      `only the role admin can ${binary}: ask an admin to approve this, or to import the file with drover artifacts import FILE --version TAG, and then plan again`,
    )
}

/**
 * Throws auth.forbidden if the caller may not execute the plan, whether by approving it or by retrying or
 * resuming its run.
 */
export const requireApprovalRole = async (context: Deps, plan: Plan, principal: Principal): Promise<void> => {
  const requests = await Promise.all(plan.requests.map((id) => readRequest(context.db, id)))
  const action = adminOnlyActionOf(
    plan,
    requests.filter((request) => request !== null),
  )
  if (action !== null) requireAdminRights(await readAdminRights(context, principal), [action])
}
