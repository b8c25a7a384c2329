import { issueKubeconfig } from '../../../clusters/kubeconfigs/issue.ts'
import { recordsOf } from '../../../fleet/state/kubeconfigs.ts'
import { kubeconfigView } from '../../../clusters/kubeconfigs/records.ts'
import { revokeKubeconfigs } from '../../../clusters/kubeconfigs/revoke.ts'
import type { Handlers } from '../../types.ts'
import { requireCluster } from '../helpers/lookups.ts'

/** Handlers for personal kubeconfigs. */
export const kubeconfigHandlers: Handlers<'kubeconfig'> = {
  'kubeconfig.issue': (context, { params, body, principal }) =>
    issueKubeconfig(context, requireCluster(context, params.name), { body, principal }),

  'kubeconfig.list': async (context, { params }) => {
    const cluster = requireCluster(context, params.name)
    return recordsOf(context.state, cluster)
      .filter(({ boundIn, revokedAt }) => boundIn !== null || revokedAt === null) // Hides failed attempts.
      .map((record) => kubeconfigView(context, cluster, record))
  },

  'kubeconfig.revoke': (context, { params, principal }) =>
    revokeKubeconfigs(context, requireCluster(context, params.name), { target: params.target, principal }),
}
