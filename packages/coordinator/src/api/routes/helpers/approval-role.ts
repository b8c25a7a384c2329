import { type ApiRole, DroverError, type Plan, hasPermission, type RequestKind } from '@drover/protocol'
import type { Context } from '../../../context/context.ts'
import { readRequest } from '../../../store/requests.ts'

/**
 * The request kinds that only an admin may approve, each with its wording for the error. Null means that an
 * operator may approve it.
 */
const ADMIN_ONLY: Readonly<Record<RequestKind, string | null>> = {
  'delete-cluster': 'delete a cluster',
  'delete-snapshot': 'delete a snapshot',
  restore: 'restore a snapshot',
  rotate: null,
  snapshot: null,
  kubeconfig: null,
}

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
  for (const id of plan.requests) {
    const request = await readRequest(db, id)
    const action = request === null ? 'execute this plan' : ADMIN_ONLY[request.kind]
    if (action !== null) throw new DroverError('auth.forbidden', `only the role admin can ${action}`)
  }
}
