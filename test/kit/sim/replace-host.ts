import {
  throwIfHostAlive,
  planReplacements,
  prepareReplacements,
  requireClusterOf,
} from '../../../packages/coordinator/src/clusters/replace-host.ts'
import type { ClusterRow } from '../../../packages/coordinator/src/store/clusters.ts'
import type { HostRow } from '../../../packages/coordinator/src/store/hosts.ts'
import type { FleetState } from '../../../packages/coordinator/src/fleet/state/fleet-state.ts'
import { powerOffHost } from './agent.ts'
import type { SimCoordinator } from './coordinator.ts'
import { tryApprove } from './try-approve.ts'
import type { SimOperator } from './operator-state.ts'
import type { SimEnvironment } from './site.ts'
import { randomBetween } from './simulation.ts'

/** The server that dies in this scenario, and its replacement. */
const DEAD = 's2'
const REPLACEMENT = 's4'

const hostIn = ({ hosts }: FleetState, named: string): HostRow | undefined =>
  [...hosts.values()].find(({ name }) => name === named)

/** True if the dead server's replacement is stored in the cluster's config. */
export const isReplacementStored = (fleet: FleetState, { resolved }: ClusterRow): boolean => {
  const other = hostIn(fleet, REPLACEMENT)
  return other !== undefined && resolved.roles[other.id] !== undefined
}

/**
 * Powers off the second server and, once it counts as unreachable, replaces it with the spare host. The dead
 * server still comes back later.
 */
export const replaceDeadServer = async (
  site: SimEnvironment,
  operator: SimOperator,
  coordinator: SimCoordinator,
): Promise<void> => {
  const { context } = coordinator
  const agent = site.agents.find(({ machine }) => machine.name === DEAD)
  const host = hostIn(context.state, DEAD)
  if (agent === undefined || host === undefined) throw new Error(`the story has no ${DEAD}`)
  if (agent.machine.isOn && operator.last !== 'approved') {
    powerOffHost(agent, { forMs: randomBetween(site.state, 180_000, 1_200_000), isOrderly: false })
    operator.last = 'begun'
    return
  }
  const isDecided = await tryApprove(coordinator, async () => {
    throwIfHostAlive(context, host)
    const cluster = requireClusterOf(context, host)
    const options = { by: 'somebody', replacements: [{ host, other: REPLACEMENT }] }
    return planReplacements(context, cluster, {
      ...options,
      ...(await prepareReplacements(context, cluster, options)),
    })
  })
  if (!isDecided) return
  operator.last = 'approved'
  site.state.note(`${DEAD} is replaced with ${REPLACEMENT}`)
}
