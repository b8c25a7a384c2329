import type { PlannerInput, Request } from '@drover/protocol'
import { maintenanceRequestOf } from '../core/planner/maintenance/request.ts'
import { awaitedOrders } from '../core/planner/requests.ts'
import { openOrders } from '../fleet/state/fleet-state.ts'
import { withMaintenanceFacts } from '../fleet/state/maintenance-facts.ts'
import { buildPlannerView } from '../fleet/state/planner-view.ts'
import type { Context } from '../fleet/context.ts'

type InputOptions = Pick<PlannerInput, 'spec' | 'resolved'> & {
  readonly hosts?: 'all' | 'members'
  readonly requests?: readonly Request[]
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
  }
  const maintenance = maintenanceRequestOf(input)
  return maintenance === undefined ? input : withMaintenanceFacts(state, input, maintenance.askedAt)
}
