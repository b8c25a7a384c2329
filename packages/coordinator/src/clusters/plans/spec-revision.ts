// A plan may name the revision that its spec started from, so that a stale editor can't undo a newer change.
import { createHash } from 'node:crypto'
import { canonicalJson, DroverError, type Json } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { findPlan, parsePlanRow, type PlanRow, readPlanIds, readPlanRow } from '../../store/plans.ts'

type Deps = Pick<Context, 'db' | 'state'>

/** How many approved plans are searched for the last change. Drains and repairs leave the spec as it is. */
const MAX_PLANS_SEARCHED = 100

/**
 * A digest, because the cluster's revision number also rises with a repair, and is used again after a
 * database restore or by a new cluster of the same name.
 */
export const specRevisionOf = ({ uid, spec }: Pick<ClusterRow, 'uid' | 'spec'>): string =>
  createHash('sha256')
    .update(canonicalJson([uid, spec] as Json))
    .digest('hex')
    .slice(0, 16)

/** Returns the revision that was current when an unapproved plan was made, if its cluster existed. */
export const readBaseRevision = async (
  { db }: Pick<Deps, 'db'>,
  row: PlanRow,
): Promise<string | undefined> => {
  const { cluster, cluster_uid: uid = null, approved_at: approvedAt, created_at: createdAt } = row
  if (uid === null || approvedAt !== null) return undefined
  const [id = ''] = await readPlanIds(db, { cluster, uid, isApproved: true, before: createdAt + 1, limit: 1 })
  const last = await findPlan(db, id)
  return last === null ? undefined : specRevisionOf({ uid, spec: last.spec })
}

/** Finds the approved plan that gave a cluster its present spec. */
const findLastChange = async ({ db }: Deps, cluster: ClusterRow): Promise<PlanRow | undefined> => {
  const { name, uid } = cluster
  const current = specRevisionOf(cluster)
  const ids = await readPlanIds(db, { cluster: name, uid, isApproved: true, limit: MAX_PLANS_SEARCHED })
  let change: PlanRow | undefined
  for (const id of ids) {
    const row = await readPlanRow(db, id)
    if (row === null || specRevisionOf({ uid, spec: parsePlanRow(row).spec }) !== current) return change
    change = row
  }
  return ids.length < MAX_PLANS_SEARCHED ? change : undefined
}

/** Throws `spec.stale` unless the revision is current. Returns the cluster that has it, as the plan's base. */
export const checkBaseRevision = async (
  context: Deps,
  name: string,
  revision: string | undefined,
): Promise<{ readonly base?: ClusterRow }> => {
  if (revision === undefined) return {}
  const cluster = context.state.clusters.get(name)
  if (cluster === undefined)
    throw new DroverError('spec.stale', `cluster ${name} has been deleted since you read its spec`)
  if (specRevisionOf(cluster) === revision) return { base: cluster }
  const change = await findLastChange(context, cluster)
  const message = `the spec of ${name} has changed since you read it`
  throw new DroverError(
    'spec.stale',
    change === undefined
      ? message
      : `${message}, last by ${change.approved_by ?? change.created_by}. To see that change, run \`drover describe plan ${change.id}\``,
  )
}
