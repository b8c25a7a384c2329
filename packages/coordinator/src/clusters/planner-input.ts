import type { PlannerInput, Request, StepParams } from '@drover/protocol'
import { pendingVolumeRestoreOf } from '../backups/volumes/pending-restore.ts'
import { maintenanceRequestOf } from '../core/planner/maintenance/request.ts'
import { awaitedOrders } from '../core/planner/requests.ts'
import { openOrders } from './open-orders.ts'
import { withMaintenanceFacts, withShutdownFacts } from './maintenance/maintenance-facts.ts'
import { buildPlannerView, type HostScope } from '../fleet/state/planner-view.ts'
import type { Context } from '../fleet/context.ts'
import { volumeRestoreRequestOf } from '../core/planner/restore/restore-volumes.ts'
import { restoreProgressKeyOf } from '@drover/protocol/volumes'
import { stepParamsOf } from '../fleet/state/orders.ts'
import type { RunRow } from '../store/runs.ts'
import { shutdownRequestOf } from '../core/planner/maintenance/shut-down.ts'

type InputOptions = Pick<PlannerInput, 'spec' | 'resolved'> & {
  readonly hosts?: HostScope
  readonly requests?: readonly Request[]
}

/** The run's own record says which steps of a restore of volumes are done. */
const withRestoreProgress = (input: PlannerInput, run: RunRow | undefined): PlannerInput => {
  const done = Object.entries(run?.attempts ?? {})
    .filter(([key, attempts]) => /^(?:volume|workload)\./.test(key) && attempts.done > 0)
    .map(([actionKey]) => {
      const params = stepParamsOf({ actionKey }) as StepParams<'volume.restore'>
      return [restoreProgressKeyOf(actionKey.slice(0, actionKey.indexOf('@')), params), true] as const
    })
  const answered = { value: Object.fromEntries(done), seenAt: input.now }
  // The dead host whose volumes are restored will never report on its last steps.
  const open = input.open.filter(
    ({ host, kind }) => input.view.hosts[host]?.online.value === true || kind.startsWith('volume.'),
  )
  return { ...input, open, view: { ...input.view, facts: { ...input.view.facts, answered } } }
}

/** Builds the planner's input from a cluster's spec, its resolved config and the current state. */
export const buildPlannerInput = (
  { state, now }: Pick<Context, 'state' | 'now'>,
  cluster: string,
  { spec, resolved, hosts = 'members', requests = [] }: InputOptions,
): PlannerInput => {
  const input = {
    now: now(),
    spec,
    resolved,
    view: buildPlannerView(state, { cluster, hosts, now: now() }),
    requests,
    open: awaitedOrders(openOrders(state, cluster), requests),
    waiting: Object.fromEntries(state.waiting.get(cluster) ?? []),
    ...pendingVolumeRestoreOf(state, { spec, resolved }),
  }
  if (volumeRestoreRequestOf(input) !== undefined) return withRestoreProgress(input, state.runs.get(cluster))
  if (shutdownRequestOf(input) !== undefined) return withShutdownFacts(state, input)
  const maintenance = maintenanceRequestOf(input)
  return maintenance === undefined ? input : withMaintenanceFacts(state, input, maintenance.askedAt)
}
