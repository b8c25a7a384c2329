import { RETENTION_RULES } from '@drover/protocol/backups'
import { pruneNow } from '../../../backups/retention/prune-now.ts'
import { retentionView } from '../../../backups/retention/retention-view.ts'
import type { Handlers } from '../../types.ts'
import { requireCluster } from '../helpers/lookups.ts'
import { backupFetchesOf } from '../../../backups/archives/local-archives.ts'

/**
 * Replaces the errors of targets and hosts for a cluster-scoped token, because those errors name buckets and
 * addresses that don't belong to the token's cluster.
 */
const HIDDEN_ERROR = 'a token for all clusters shows the cause'

export const retentionHandlers: Handlers<'retention'> = {
  'retention.list': (context, { query }) => {
    const preview = RETENTION_RULES.flatMap((rule) =>
      query[rule] === undefined ? [] : [[rule, Number(query[rule])] as const],
    )
    return retentionView(context, query, Object.fromEntries(preview))
  },

  'retention.prune': (context, { body }) => pruneNow(context, body),

  'retention.prune-cluster': async (context, { params, body, principal }) => {
    const entries = await pruneNow(context, { ...body, cluster: requireCluster(context, params.name).name })
    return entries
      .filter(({ earlierCluster }) => earlierCluster !== true)
      .map((one) =>
        one.error === undefined || principal.cluster === null ? one : { ...one, error: HIDDEN_ERROR },
      )
  },

  'retention.fetches': async ({ state }, { principal }) =>
    [...backupFetchesOf(state).values()]
      .filter(({ uid, snapshot }) => (state.backupOwners.get(snapshot.cluster) ?? uid) === uid)
      .map(({ snapshot, progress }) => ({
        cluster: snapshot.cluster,
        snapshot: snapshot.name,
        ...progress,
        error: progress.error === null || principal.cluster === null ? progress.error : HIDDEN_ERROR,
      })),
}
