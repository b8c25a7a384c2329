// A plan may name the revision that its spec started from, so that a stale editor can't undo a newer change.
import { createHash } from 'node:crypto'
import { canonicalJson, DroverError, type Json } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { type ApprovedText, readApprovedText } from '../../store/plan-notes.ts'
import { findPlan, parsePlanRow, type PlanRow, readPlanIds, readPlanRow } from '../../store/plans.ts'

type Deps = Pick<Context, 'db' | 'state'>

/** How many approved plans are searched for the last change. Drains and repairs leave the spec as it is. */
export const MAX_PLANS_SEARCHED = 100

/**
 * A digest, because the cluster's revision number also rises with a repair, and is used again after a
 * database restore or by a new cluster of the same name.
 */
export const specRevisionOf = (
  { uid, spec }: Pick<ClusterRow, 'uid' | 'spec'>,
  text: ApprovedText | null,
): string =>
  createHash('sha256')
    .update(canonicalJson([uid, spec, text?.written.text ?? null] as Json))
    .digest('hex')
    .slice(0, 16)

const readRevision = async (
  { db }: Pick<Deps, 'db'>,
  cluster: Pick<ClusterRow, 'name' | 'uid' | 'spec'>,
  at = Number.MAX_SAFE_INTEGER - 1,
): Promise<string> => specRevisionOf(cluster, await readApprovedText(db, cluster, at + 1))

/** Returns the revision that was current when an unapproved plan was made, if its cluster existed. */
export const readBaseRevision = async (
  { db }: Pick<Deps, 'db'>,
  row: PlanRow,
): Promise<string | undefined> => {
  const { cluster, cluster_uid: uid = null, approved_at: approvedAt, created_at: createdAt } = row
  if (uid === null || approvedAt !== null) return undefined
  const [id = ''] = await readPlanIds(db, { cluster, uid, isApproved: true, before: createdAt + 1, limit: 1 })
  const last = await findPlan(db, id)
  return last === null ? undefined : readRevision({ db }, { name: cluster, uid, spec: last.spec }, createdAt)
}

/** Finds the approved plan that gave a cluster its present spec. */
const findLastChange = async (
  { db }: Deps,
  cluster: ClusterRow,
  current: string,
): Promise<PlanRow | undefined> => {
  const { name, uid } = cluster
  const ids = await readPlanIds(db, { cluster: name, uid, isApproved: true, limit: MAX_PLANS_SEARCHED })
  let change: PlanRow | undefined
  for (const id of ids) {
    const row = await readPlanRow(db, id)
    if (row === null) return change
    const { spec } = parsePlanRow(row)
    if ((await readRevision({ db }, { name, uid, spec }, row.approved_at ?? 0)) !== current) return change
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
  const current = await readRevision(context, cluster)
  if (current === revision) return { base: cluster }
  const change = await findLastChange(context, cluster, current)
  const message = `the spec of ${name} has changed since you read it`
  throw new DroverError(
    'spec.stale',
    change === undefined
      ? message
      : `${message}, last by ${change.approved_by ?? change.created_by}. To see that change, run \`drover describe plan ${change.id}\``,
  )
}
