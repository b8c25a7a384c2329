import type { Context, PlanningDeps } from '../../fleet/context.ts'
import { waitForLeftoverOrders } from '../../hosts/orders/wait-for-orders.ts'
import { findBlockedJoins } from '../../hosts/queries/check-network.ts'
import { type SubmittedSpec, writeSpecText } from '../../store/plan-notes.ts'
import { createPlan, type PlanRequest, previewResolvedConfig, type StoredPlan } from './create-plan.ts'
import { findAddressConflicts } from './find-address-conflicts.ts'
import { measureRoundTrips } from './measure-round-trips.ts'
import { refreshHostsForSpec } from './refresh-inventory.ts'
import { configWithReturnedHosts } from './returned-hosts.ts'

type Deps = PlanningDeps & Pick<Context, 'questions' | 'hostWaitTimeoutMs' | 'hub'>

/** Plans a spec that a user applies, after asking its hosts for fresh reports. `written` is the user's text. */
export const planSpec = async (
  context: Deps,
  request: PlanRequest,
  written: SubmittedSpec | null,
): Promise<StoredPlan> => {
  const { spec, among, isAdoption, notes = [] } = request
  const [used, blocked] = await Promise.all([
    findAddressConflicts(context, spec, among),
    isAdoption === true ? [] : findBlockedJoins(context, spec, previewResolvedConfig(context, spec, among)),
    refreshHostsForSpec(context, spec, among),
    measureRoundTrips(context, spec, among),
    waitForLeftoverOrders(context, spec.cluster),
  ])
  const stored = await createPlan(
    context,
    { ...request, notes: [...notes, ...used, ...blocked], followsAddresses: true },
    configWithReturnedHosts(context.state, spec.cluster),
  )
  if (written !== null) await writeSpecText(context.db, stored.row.id, written)
  return stored
}
