import { refuseAlive } from '../../../packages/coordinator/src/api/refuse-alive.ts'
import { replaceHost } from '../../../packages/coordinator/src/loop/replace-host.ts'
import type { ClusterRow } from '../../../packages/coordinator/src/store/clusters.ts'
import type { HostRow } from '../../../packages/coordinator/src/store/hosts.ts'
import type { World } from '../../../packages/coordinator/src/world/world.ts'
import { loseHost } from './agent.ts'
import type { SimCoordinator } from './coordinator.ts'
import { isApproved } from './is-approved.ts'
import type { Person } from './person.ts'
import type { Site } from './site.ts'
import { between } from './world.ts'

/** The server that dies in this story, and its replacement. */
const [DEAD, OTHER] = ['s2', 's4']

const hostIn = ({ hosts }: World, named: string): HostRow | undefined =>
  [...hosts.values()].find(({ name }) => name === named)

/** True if the dead server's replacement is stored in the cluster's config. */
export const isReplaced = (world: World, { settled }: ClusterRow): boolean => {
  const other = hostIn(world, OTHER)
  return other !== undefined && settled.roles[other.id] !== undefined
}

/**
 * Powers off the second server and, once it counts as unreachable, replaces it with the spare host. The dead
 * server still comes back later.
 */
export const replaceDead = async (site: Site, person: Person, coordinator: SimCoordinator): Promise<void> => {
  const { context } = coordinator
  const agent = site.agents.find(({ machine }) => machine.name === DEAD)
  const host = hostIn(context.world, DEAD)
  if (agent === undefined || host === undefined) throw new Error(`the story has no ${DEAD}`)
  if (agent.machine.isOn && person.last !== 'approved') {
    loseHost(agent, { forMs: between(site.world, 180_000, 1_200_000), isOrderly: false })
    person.last = 'begun'
    return
  }
  const isDecided = await isApproved(coordinator, async () => {
    refuseAlive(context, host)
    return replaceHost(context, host, { by: 'somebody', other: OTHER })
  })
  if (!isDecided) return
  person.last = 'approved'
  site.world.note(`${DEAD} is replaced with ${OTHER}`)
}
