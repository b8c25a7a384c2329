import {
  createMessage,
  DroverError,
  type Finding,
  type HostId,
  type PlannerInput,
  type RequestParams,
} from '@drover/protocol'
import type { RebootOptions } from '@drover/protocol/maintenance'
import { buildPlannerInput } from '../planner-input.ts'
import { membersOf } from '../../core/planner/cluster-state/members.ts'
import { finding } from '../../core/planner/finding.ts'
import { isCoordinatorHost } from '../../core/planner/firewall/resolve-firewall.ts'
import type { Choice, MaintenanceRequest } from '../../core/planner/maintenance/request.ts'
import { chooseDrains, chooseUncordons } from '../../core/planner/maintenance/choose-drains.ts'
import { chooseReboots } from '../../core/planner/maintenance/choose-reboots.ts'
import { recentRunsOf } from '../../fleet/state/queries.ts'
import { withMaintenanceFacts } from './maintenance-facts.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { StoredPlan } from '../plans/create-plan.ts'
import { inspectForPlan } from '../plans/inspect-for-plan.ts'
import { refreshNodes } from '../plans/refresh-hosts.ts'
import { planWhenIdle, storeAndPlanRequest } from '../requests/plan-request.ts'
import type { OperationDeps } from '../../fleet/context.ts'
import { replacesCluster } from '../../core/run/open-runs.ts'
import type { RunKind } from '../../core/run/purpose.ts'
import { divideOpenRuns, noteInterruptions } from '../plans/other-runs.ts'
import { awaitsPerson } from '../../core/run/activity.ts'

/**
 * Who requests the maintenance, and for which members (all, if `hosts` is omitted). The plan of a dry run
 * doesn't wait for approval.
 */
export type MaintenanceOptions = {
  readonly hosts?: readonly HostId[] | undefined
  readonly by: string
  readonly dryRun?: boolean | undefined
}

/**
 * Says what the approval would do with unfinished runs. Throws if one is a restore or a deletion, because the
 * cluster would be left halfway.
 */
export const checkUnfinishedRuns = (
  { state }: OperationDeps,
  { name: cluster }: ClusterRow,
  kind: RunKind,
): readonly Finding[] => {
  const final = recentRunsOf(state, cluster).find((run) => replacesCluster(run) && awaitsPerson(run))
  if (final !== undefined)
    throw new DroverError(
      'resource.conflict',
      `run ${final.id} hasn't finished restoring or deleting ${cluster}: continue it with drover retry ${final.id}, or stop it with drover cancel ${final.id}`,
    )
  const next = { kind, origin: 'user', isRecovery: false } as const
  return [
    ...noteInterruptions(state, cluster, next),
    ...divideOpenRuns(state, cluster, next).replaced.map(({ id }) =>
      finding('asks', createMessage('finding.maintenance.replaces-run', { cluster, run: id })),
    ),
  ]
}

type Maintenance<K extends MaintenanceRequest['kind']> = MaintenanceOptions & {
  readonly kind: K
  readonly choose: (input: PlannerInput) => Choice<RequestParams<K>>
}

const planMaintenance = async <K extends MaintenanceRequest['kind']>(
  context: OperationDeps,
  found: ClusterRow,
  { kind, choose, hosts, by, dryRun = false }: Maintenance<K>,
): Promise<StoredPlan> => {
  await refreshNodes(context, found)
  const review =
    kind === 'uncordon'
      ? () => []
      : await inspectForPlan(context, { kind, hosts, spec: found.spec, resolved: found.resolved })
  return planWhenIdle(context, found, async () => {
    const cluster = context.state.clusters.get(found.name)
    if (cluster === undefined)
      throw new DroverError('resource.unknown', `there is no cluster called ${found.name}`)
    // A drain that was forced in an earlier, unfinished run isn't forced in this one.
    const { forced: _forced, ...resolved } = cluster.resolved
    const input = buildPlannerInput(context, cluster.name, { spec: cluster.spec, resolved })
    const { params, findings } = choose(withMaintenanceFacts(context.state, input, context.now()))
    const all = [
      ...findings,
      ...(params.hosts.length === 0 ? [] : checkUnfinishedRuns(context, cluster, kind)),
    ]
    return storeAndPlanRequest(
      context,
      { ...cluster, resolved },
      { kind, params, by, findings: all, review, isDryRun: dryRun },
    )
  })
}

export const coordinatorHostsOf = ({ location }: OperationDeps, input: PlannerInput): readonly HostId[] =>
  membersOf(input).flatMap((member) => (isCoordinatorHost(location, member) ? [member.id] : []))

/** Stores a request to reboot a cluster's hosts, and creates its plan. */
export const planReboot = (
  context: OperationDeps,
  cluster: ClusterRow,
  options: MaintenanceOptions & RebootOptions,
): Promise<StoredPlan> =>
  planMaintenance(context, cluster, {
    ...options,
    kind: 'reboot',
    choose: (input) =>
      chooseReboots(input, {
        ...options,
        coordinatorHosts: coordinatorHostsOf(context, input),
      }),
  })

/** Stores a request to drain hosts until they are uncordoned, and creates its plan. */
export const planDrain = (
  context: OperationDeps,
  cluster: ClusterRow,
  options: MaintenanceOptions,
): Promise<StoredPlan> =>
  planMaintenance(context, cluster, {
    ...options,
    kind: 'drain',
    choose: (input) => chooseDrains(input, options.hosts),
  })

/** Stores a request to uncordon hosts, and creates its plan. */
export const planUncordon = (
  context: OperationDeps,
  cluster: ClusterRow,
  options: MaintenanceOptions,
): Promise<StoredPlan> =>
  planMaintenance(context, cluster, {
    ...options,
    kind: 'uncordon',
    choose: (input) => chooseUncordons(input, options.hosts),
  })
