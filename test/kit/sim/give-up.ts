import { DROVER } from '@drover/protocol'
import { canRetry, isActive } from '../../../packages/coordinator/src/core/run/run.ts'
import { askDeletion } from '../../../packages/coordinator/src/loop/requests.ts'
import { cancelRun } from '../../../packages/coordinator/src/loop/steer.ts'
import type { SimCoordinator } from './coordinator.ts'
import { isApproved } from './is-approved.ts'
import { LOOKS, type Person, runOf } from './person.ts'
import type { Site } from './site.ts'

const LIMIT = 1_800_000

/**
 * Cancels the run and approves deleting the cluster without its permanently lost hosts. Returns false if that
 * is refused.
 */
const approveEnd = async ({ world }: Site, coordinator: SimCoordinator): Promise<boolean> => {
  const { context } = coordinator
  const [cluster, run] = [context.world.clusters.get('home'), context.world.runs.get('home')]
  if (cluster === undefined) return true
  if (run !== undefined && (isActive(run) || canRetry(run)))
    await coordinator.does(() => cancelRun(context, run, 'somebody'))
  const without = world.machines
    .filter(({ id, isGone }) => isGone && cluster.settled.roles[id] !== undefined)
    .map(({ name }) => name)
  return isApproved(coordinator, () => askDeletion(context, cluster, { by: 'somebody', without }))
}

/** A running k3s that was never adopted, or was released, isn't Drover's and must stay. */
const isOwners = ({ k3s, disk }: Site['world']['machines'][number]): boolean =>
  k3s !== null && !disk.has(DROVER.claim)

/**
 * Deletes a cluster that has a permanently lost host. The deletion must succeed and leave nothing on the
 * other hosts. Returns the violations.
 */
export const giveUp = async (site: Site, person: Person): Promise<readonly string[]> => {
  const { timeline, machines, note } = site.world
  person.isHome = true
  const progress = { isApproved: false }
  const owners = new Set(machines.filter(isOwners))
  const attempt = async (): Promise<void> => {
    const coordinator = site.coordinator()
    if (coordinator !== null && !coordinator.isDead())
      progress.isApproved = await approveEnd(site, coordinator)
    if (!progress.isApproved) timeline.after(LOOKS, attempt)
  }
  note('the cluster is given up')
  timeline.after(0, attempt)
  const isGone = (): boolean =>
    progress.isApproved && site.coordinator()?.context.world.clusters.has('home') === false
  if (!(await timeline.runUntil(isGone, LIMIT)))
    return [
      progress.isApproved
        ? `its end is ${JSON.stringify(runOf(site.coordinator()))}`
        : 'nobody can give the cluster up',
    ]
  return machines
    .filter((machine) => !machine.isGone && !owners.has(machine))
    .filter((machine) => machine.k3s !== null || machine.disk.has(DROVER.claim))
    .map(({ name }) => `${name} is not free after the end of its cluster`)
}
