import { parseSpec } from '../../../packages/coordinator/src/core/spec/parse-spec.ts'
import { lookAgainAt } from '../../../packages/coordinator/src/loop/look-again.ts'
import { makeForecast } from '../../../packages/coordinator/src/loop/make-forecast.ts'
import { askDeletion } from '../../../packages/coordinator/src/loop/requests.ts'
import type { ClusterRow } from '../../../packages/coordinator/src/store/clusters.ts'
import type { World } from '../../../packages/coordinator/src/world/world.ts'
import type { SimCoordinator } from './coordinator.ts'
import { isApproved } from './is-approved.ts'
import type { Person } from './person.ts'
import type { Site } from './site.ts'

/** Releases the cluster so that its k3s is unmanaged, and adopts it again on a later call. */
export const takeOver = async (site: Site, person: Person, coordinator: SimCoordinator): Promise<void> => {
  const { context } = coordinator
  const cluster = context.world.clusters.get('home')
  if (cluster !== undefined) {
    const asked = { by: 'somebody', without: [], release: true }
    if (await isApproved(coordinator, () => askDeletion(context, cluster, asked))) {
      person.last = 'begun'
      site.world.note('the cluster is given back')
    }
    return
  }
  await coordinator.does(() => lookAgainAt(context, [...context.world.hosts.keys()]))
  const { spec } = parseSpec(site.story.specs.at(-1) ?? '')
  if (spec === null) throw new Error('the spec of the story is wrong')
  const about = { spec, by: 'somebody', isAdoption: true }
  if (!(await isApproved(coordinator, () => makeForecast(context, about)))) return
  person.last = 'approved'
  site.world.note('the cluster is taken over')
}

/** True if the adoption is stored in the cluster's config. */
export const isTakenOver = (_world: World, { settled }: ClusterRow): boolean => settled.adopts !== undefined
