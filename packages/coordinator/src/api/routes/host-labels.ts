import { requireHost } from '../../fleet/state/host-name.ts'
import { labelHost } from '../../clusters/label-host.ts'
import type { Handlers } from '../types.ts'

export const hostLabelHandlers: Handlers<'host-label'> = {
  'host-label.update': (context, { params, body, principal }) =>
    context.withLock(() =>
      labelHost(context, requireHost(context.state, params.name), {
        ...body,
        by: principal.name,
        role: principal.role,
        // A cluster-scoped token must not see unassigned hosts.
        among: principal.cluster === null ? 'all' : 'members',
      }),
    ),
}
