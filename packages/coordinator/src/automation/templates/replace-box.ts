import { DroverError } from '@drover/protocol'
import type { StoredPlan } from '../../clusters/plans/create-plan.ts'
import { refreshInventories } from '../../clusters/plans/refresh-hosts.ts'
import { throwIfHostAlive } from '../../clusters/replace-host.ts'
import { planEmptyStart } from '../../clusters/snapshots/restore-onto-host.ts'
import { planSnapshotRestore } from '../../clusters/snapshots/snapshot-requests.ts'
import type { Context } from '../../fleet/context.ts'
import { requireHost } from '../../fleet/state/host-name.ts'
import { clusterOfHost } from '../../fleet/state/queries.ts'
import { activateHosts } from '../../hosts/enrolment/approve-hosts.ts'

type BoxReplacement = {
  readonly dead: string
  readonly successor: string
  readonly restores: boolean
  readonly by: string
  readonly from: string
}

const requireBoxes = (context: Context, names: BoxReplacement) => {
  const { state } = context
  const dead = requireHost(state, names.dead)
  const successor = requireHost(state, names.successor)
  const cluster = clusterOfHost(state, dead.id)
  if (cluster?.resolved.template === undefined)
    throw new DroverError('resource.conflict', `${dead.name} isn't in a cluster of a template`)
  throwIfHostAlive(context, dead)
  const other = clusterOfHost(state, successor.id)
  if (other !== null)
    throw new DroverError('host.in-cluster', `${successor.name} belongs to cluster ${other.name}`)
  return { dead, successor, cluster }
}

/** Plans a dead box's cluster on its successor. The cluster keeps its UID, its secrets and its target. */
export const planBoxReplacement = async (context: Context, request: BoxReplacement): Promise<StoredPlan> => {
  const { by, from, restores } = request
  const { successor, cluster } = await context.withLock(async () => {
    const boxes = requireBoxes(context, request)
    if (boxes.successor.state !== 'active') await activateHosts(context, [boxes.successor], by)
    return boxes
  })
  const onto = successor.name
  if (successor.state !== 'active' || successor.facts === null)
    throw new DroverError('host.offline', `${onto} hasn't reported yet`)
  if (restores) return planSnapshotRestore(context, cluster, { snapshot: null, onto, by, from })
  await refreshInventories(context, [successor.id])
  return context.withLock(() => planEmptyStart(context, cluster, { onto, by, from }))
}
