import { namespaceProgressOf, startNamespaceJob } from '../../../clusters/namespaces/namespace-jobs.ts'
import type { Handlers } from '../../types.ts'
import { requireCluster } from '../helpers/lookups.ts'

export const namespaceHandlers: Handlers<'namespace'> = {
  'namespace.restore': async (context, { params: { name, namespace }, body, principal }) =>
    startNamespaceJob(context, requireCluster(context, name), { ...body, namespace, by: principal.name }),

  'namespace.progress': async (context, { params: { name, namespace }, query: { id } }) =>
    namespaceProgressOf(context, requireCluster(context, name), { namespace, id }),
}
