import { buildPlan } from '../../../packages/coordinator/src/core/reconciler/build-plan.ts'
import { agentsSkippedBy, startRun } from '../../../packages/coordinator/src/core/run/run.ts'
import { findHostById } from './membership.ts'
import { plannerInputOf } from './observe.ts'
import { type PlannerHarness, nextId, logEvent, type HarnessCluster } from './harness.ts'

/**
 * Plans and starts updating the k3s agents that were skipped while offline and are now back, as the
 * coordinator does. Returns true if an update started.
 */
export const startCatchUpRun = (harness: PlannerHarness, cluster: HarnessCluster): boolean => {
  const { run, resolved } = cluster
  const skipped = run === null ? [] : agentsSkippedBy(run).flatMap((id) => findHostById(harness, id) ?? [])
  const names = skipped.filter(({ online }) => online).map(({ name }) => name)
  if (resolved === null || names.length === 0) return false
  const plan = buildPlan({ ...plannerInputOf(harness, cluster, resolved), requests: [] })
  logEvent(harness, `${cluster.name}: ${names.join(', ')} is back, a run begins`)
  Object.assign(cluster, { plan, run: startRun(nextId(harness, 'run'), 'the stored bytes') })
  return true
}
