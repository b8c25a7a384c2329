import { parseSpec } from '@drover/protocol/spec'
import { refreshInventories } from '../../../packages/coordinator/src/clusters/plans/refresh-hosts.ts'
import { createPlan } from '../../../packages/coordinator/src/clusters/plans/create-plan.ts'
import { planClusterDeletion } from '../../../packages/coordinator/src/clusters/requests/requests.ts'
import type { ClusterRow } from '../../../packages/coordinator/src/store/clusters.ts'
import type { FleetState } from '../../../packages/coordinator/src/fleet/state/fleet-state.ts'
import type { SimCoordinator } from './coordinator.ts'
import { tryApprove } from './try-approve.ts'
import type { SimOperator } from './operator-state.ts'
import type { SimEnvironment } from './site.ts'

/**
 * Releases the cluster, which leaves its k3s running without Drover. If it is already released, adopts it
 * again.
 */
export const releaseAndAdopt = async (
  site: SimEnvironment,
  operator: SimOperator,
  coordinator: SimCoordinator,
): Promise<void> => {
  const { context } = coordinator
  const cluster = context.state.clusters.get('home')
  if (cluster !== undefined) {
    const request = { by: 'somebody', without: [], release: true }
    if (await tryApprove(coordinator, () => planClusterDeletion(context, cluster, request))) {
      operator.last = 'begun'
      site.state.note('the cluster is given back')
    }
    return
  }
  await coordinator.runIfAlive(() => refreshInventories(context, [...context.state.hosts.keys()]))
  const { spec } = parseSpec(site.story.specs.at(-1) ?? '')
  if (spec === null) throw new Error('the spec of the story is wrong')
  const options = { spec, by: 'somebody', isAdoption: true }
  if (!(await tryApprove(coordinator, () => createPlan(context, options)))) return
  operator.last = 'approved'
  site.state.note('the cluster is taken over')
}

/** True if the adoption is stored in the cluster's config. */
export const isAdoptionStored = (_world: FleetState, { resolved }: ClusterRow): boolean =>
  resolved.adopts !== undefined
