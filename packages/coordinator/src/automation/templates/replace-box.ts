import { DroverError } from '@drover/protocol'
import { inheritLabels } from '../../clusters/plans/box-succession.ts'
import type { StoredPlan } from '../../clusters/plans/create-plan.ts'
import { refreshInventories } from '../../clusters/plans/refresh-hosts.ts'
import { throwIfHostAlive } from '../../clusters/replace-host.ts'
import { planEmptyStart } from '../../clusters/snapshots/restore-onto-host.ts'
import { planSnapshotRestore } from '../../clusters/snapshots/snapshot-requests.ts'
import { commit } from '../../fleet/commit.ts'
import type { Context } from '../../fleet/context.ts'
import { requireHost } from '../../fleet/state/host-name.ts'
import { clusterOfHost } from '../../fleet/state/queries.ts'
import { activateHosts } from '../../hosts/enrolment/approve-hosts.ts'
import type { HostRow } from '../../store/hosts.ts'

type HandOver = { readonly dead: string; readonly successor: string; readonly by: string }

const requireBoxes = (context: Context, names: HandOver) => {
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

/**
 * Activates a free host with a dead box's labels, for a CLI from before 0.27.0. The host isn't admitted,
 * because the template would then create an empty cluster on it.
 */
export const handOver = (context: Context, request: HandOver): Promise<HostRow> =>
  context.withLock(async () => {
    const { dead, successor } = requireBoxes(context, request)
    const { hosts, settings } = await inheritLabels(context.db, successor, dead)
    await commit(context, { settings })
    await activateHosts(context, hosts, request.by)
    return requireHost(context.state, successor.id)
  })

type BoxReplacement = HandOver & { readonly restores: boolean; readonly from: string }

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
