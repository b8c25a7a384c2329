import { commit } from '../../fleet/commit.ts'
import type { CommitDeps, PlanningDeps } from '../../fleet/context.ts'
import { buildPlannerInput } from '../planner-input.ts'
import { advanceRoleChanges } from '../../core/planner/membership/advance-role-changes.ts'
import type { ClusterRow } from '../../store/clusters.ts'

/** Stores the new role of each host that has left its old one, and returns the cluster as it is now. */
export const storeRoleChanges = async (
  context: CommitDeps & PlanningDeps,
  name: string,
): Promise<ClusterRow | undefined> => {
  const cluster = context.state.clusters.get(name)
  if (cluster?.settled.roleChanges === undefined) return cluster
  const { spec, settled } = cluster
  const advanced = advanceRoleChanges(
    buildPlannerInput(context, name, { spec, settled, hosts: 'members', requests: [] }),
  )
  if (advanced !== settled) await commit(context, { clusters: [{ ...cluster, settled: advanced }] })
  return context.state.clusters.get(name)
}
