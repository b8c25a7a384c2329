import { hasPassedHealthy } from '../../core/rollouts/health-gate.ts'
import type { Rollout } from '../../core/rollouts/rollout.ts'
import { SETTLING_MS } from '../../core/run/absence.ts'
import type { TemplateRecord } from '../../core/templates/template.ts'
import { commit } from '../../fleet/commit.ts'
import type { Context } from '../../fleet/context.ts'
import { connectedSinceOf } from '../../fleet/state/absences.ts'
import { currentHealth } from '../../health/cluster-health.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { readRollout, readRolloutHeader } from '../../store/rollouts.ts'
import { conditionFaultsOf } from '../rollouts/observe-health.ts'
import { namesOf } from '../../core/planner/cluster-state/names.ts'

const hasSettledOn = ({ state, now }: Context, cluster: ClusterRow, revision: number): boolean => {
  const { template } = cluster.resolved
  const run = state.specRuns.get(cluster.name)
  if (template?.revision !== revision || template.isEdited === true || run?.state.kind !== 'done')
    return false
  return now() - Math.max(connectedSinceOf(state, cluster) ?? Infinity, run.endedAt ?? 0) >= SETTLING_MS
}

/** Returns the template's last rollout if it has nothing left but postponed boxes. */
const readFinishedRollout = async ({ db, state }: Context, id: string): Promise<Rollout | null> => {
  const open = state.rollouts.get(id)
  if (open !== undefined) return open.state === 'postponed' ? open : null
  return (await readRolloutHeader(db, id))?.state === 'done' ? readRollout(db, id) : null
}

const isProven = async (context: Context, { current, rollout: id }: TemplateRecord): Promise<boolean> => {
  const rollout = await readFinishedRollout(context, id)
  if (rollout === null) return false
  if (rollout.items.some(hasPassedHealthy)) return true
  const clusters = [...context.state.clusters.values()].filter(
    ({ resolved }) => resolved.template?.name === current.name,
  )
  // Without any box, the first ones have to try the revision.
  if (clusters.length === 0) return rollout.items.every(({ run }) => run === null)
  const settled = clusters.filter((cluster) => hasSettledOn(context, cluster, current.revision))
  const health = await currentHealth(context, namesOf(settled))
  return health.some((one) => conditionFaultsOf(context, one).length === 0)
}

/** Records that a box has settled healthy on the newest revision, and drops the fallback after the rollout. */
export const proveRevision = async (context: Context, record: TemplateRecord): Promise<void> => {
  const { current } = record
  const isNewlyProven = record.proven?.revision !== current.revision && (await isProven(context, record))
  const proven = isNewlyProven ? current : record.proven
  const fallback = context.state.rollouts.has(record.rollout) ? record.fallback : undefined
  if (!isNewlyProven && fallback === record.fallback) return
  await context.withLock(async () => {
    if (context.state.templates.get(current.name) !== record) return
    await commit(context, { templates: [{ name: current.name, record: { ...record, proven, fallback } }] })
  })
}
