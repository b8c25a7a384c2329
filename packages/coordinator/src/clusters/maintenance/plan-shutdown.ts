import { createMessage, DroverError, type Finding } from '@drover/protocol'
import { finding } from '../../core/planner/finding.ts'
import { chooseShutdown } from '../../core/planner/maintenance/shut-down.ts'
import type { OperationDeps } from '../../fleet/context.ts'
import { hasOpenReboot } from '../../fleet/state/activity.ts'
import { memberIdsIn, openRunOf } from '../../fleet/state/queries.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { buildPlannerInput } from '../planner-input.ts'
import type { StoredPlan } from '../plans/create-plan.ts'
import { storeAndPlanRequest } from '../requests/plan-request.ts'
import { withShutdownFacts } from './maintenance-facts.ts'
import { coordinatorHostsOf, type MaintenanceOptions } from './plan-maintenance.ts'

const describeInterruption = ({ state }: OperationDeps, cluster: string): readonly Finding[] => {
  const run = openRunOf(state, cluster)
  return run === null || run.kind === 'shutdown'
    ? []
    : [finding('asks', createMessage('finding.shutdown.interrupts', { run: run.id }))]
}

/** Stores a request to power a cluster off, and creates its plan. No run and no step holds that back. */
export const planShutdown = (
  context: OperationDeps,
  { name }: ClusterRow,
  {
    by,
    dryRun = false,
    deadlineMinutes,
  }: MaintenanceOptions & { readonly deadlineMinutes?: number | undefined },
): Promise<StoredPlan> =>
  context.withLock(() => {
    const { state } = context
    const cluster = state.clusters.get(name)
    if (cluster === undefined) throw new DroverError('resource.unknown', `there is no cluster called ${name}`)
    const input = withShutdownFacts(state, buildPlannerInput(context, name, cluster))
    const { params, findings } = chooseShutdown(input, {
      deadlineMinutes,
      coordinatorHosts: coordinatorHostsOf(context, input),
      rebooting: memberIdsIn(cluster.resolved.roles).filter((id) => hasOpenReboot(state, id)),
    })
    return storeAndPlanRequest(context, cluster, {
      kind: 'shutdown',
      params,
      by,
      findings: [...findings, ...describeInterruption(context, name)],
      review: () => [],
      isDryRun: dryRun,
    })
  })
