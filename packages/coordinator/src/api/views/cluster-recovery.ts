import { type ClusterRecovery, DroverError } from '@drover/protocol'
import { plannedRecoveryView } from '../../clusters/plans/plan-view.ts'
import type { Context } from '../../fleet/context.ts'
import { recoveryRunOf } from '../../fleet/state/queries.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { PlanRow } from '../../store/plans.ts'
import { readNewestRequest } from '../../store/requests.ts'

/** The approval of a recovery's plan has stored its request, so both have the same time. */
export const readClaimResults = async (
  { db }: Pick<Context, 'db'>,
  { cluster, approved_at: askedAt }: PlanRow,
): Promise<ClusterRecovery['claims'] | undefined> =>
  askedAt === null
    ? undefined
    : (await readNewestRequest(db, { cluster, kind: 'recover', askedAt }))?.params.claims

export const clusterRecoveryView = async (
  { db, state }: Pick<Context, 'db' | 'state'>,
  { name: cluster }: ClusterRow,
): Promise<ClusterRecovery> => {
  const request = await readNewestRequest(db, { cluster, kind: 'recover' })
  const run = recoveryRunOf(state, cluster) ?? state.runs.get(cluster)
  if (request === null || run === undefined)
    throw new DroverError('resource.unknown', `${cluster} has had no recovery`)
  const isOpen = request.state === 'open' && run.state.kind !== 'cancelled'
  const { delay } = request.params
  return {
    ...plannedRecoveryView(request.params, request.askedAt),
    cluster: cluster as ClusterRecovery['cluster'],
    state: request.state === 'done' ? 'done' : isOpen ? 'open' : 'cancelled',
    run: run.id as ClusterRecovery['run'],
    ...(isOpen && delay?.isFailure === true && { failure: delay.reason }),
  }
}
