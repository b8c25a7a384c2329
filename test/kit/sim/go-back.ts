import { askRestore, askSnapshot } from '../../../packages/coordinator/src/loop/snapshot-requests.ts'
import type { ClusterRow } from '../../../packages/coordinator/src/store/clusters.ts'
import { openRequests, type World } from '../../../packages/coordinator/src/world/world.ts'
import type { SimCoordinator } from './coordinator.ts'
import { isApproved } from './is-approved.ts'
import type { Person } from './person.ts'
import type { Site } from './site.ts'
import type { SimWorld } from './world.ts'

/** The key of an object that is created after the snapshot, so a restore must remove it. */
export const LATER = '/registry/configmaps/default/later'

const makeLater = ({ stores }: SimWorld): void => {
  const store = stores.findLast(({ saved }) => saved)
  if (store?.objects.includes(LATER) === false) store.objects = [...store.objects, LATER]
}

/** Takes a snapshot on the first call, and approves restoring the cluster from it on a later call. */
export const goBack = async (site: Site, person: Person, coordinator: SimCoordinator): Promise<void> => {
  const { context } = coordinator
  const cluster = context.world.clusters.get('home')
  if (cluster === undefined || openRequests(context.world, 'home').some(({ kind }) => kind === 'snapshot'))
    return
  if (person.last === 'not yet') {
    await coordinator.does(() => askSnapshot(context, cluster, 'somebody'))
    person.last = 'begun'
    return
  }
  makeLater(site.world)
  if (
    !(await isApproved(coordinator, () => askRestore(context, cluster, { snapshot: null, by: 'somebody' })))
  )
    return
  person.last = 'approved'
  site.world.note('the way back to a snapshot is approved')
}

/** True if the approved restore is stored in the cluster's config. */
export const isBack = (_world: World, { settled }: ClusterRow): boolean => settled.incarnation > 1
