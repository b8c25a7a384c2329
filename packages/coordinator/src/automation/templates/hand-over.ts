import { DroverError } from '@drover/protocol'
import { throwIfHostAlive } from '../../clusters/replace-host.ts'
import { commit } from '../../fleet/commit.ts'
import type { Context } from '../../fleet/context.ts'
import { requireHost } from '../../fleet/state/host-name.ts'
import { clusterOfHost } from '../../fleet/state/queries.ts'
import { activateHosts } from '../../hosts/enrolment/approve-hosts.ts'
import type { HostRow } from '../../store/hosts.ts'
import { inheritedOperatorLabels } from '../../store/operator-inputs.ts'

type HandOver = { readonly dead: string; readonly successor: string; readonly by: string }

/**
 * Activates a free host with the labels of a dead host from a template's cluster. The new host isn't marked
 * as admitted, because the template would then create an empty cluster on it before anyone could restore the
 * dead host's cluster.
 */
export const handOver = (context: Context, { by, ...names }: HandOver): Promise<HostRow> =>
  context.withLock(async () => {
    const { state } = context
    const dead = requireHost(state, names.dead)
    const successor = requireHost(state, names.successor)
    if (clusterOfHost(state, dead.id)?.resolved.template === undefined)
      throw new DroverError('resource.conflict', `${dead.name} isn't in a cluster of a template`)
    throwIfHostAlive(context, dead)
    const other = clusterOfHost(state, successor.id)
    if (other !== null)
      throw new DroverError('host.in-cluster', `${successor.name} belongs to cluster ${other.name}`)
    const labels = { ...successor.labels, ...dead.labels }
    const settings = await inheritedOperatorLabels(context.db, successor.id, {
      from: [successor.id, dead.id],
    })
    await commit(context, { settings })
    await activateHosts(context, [{ ...successor, labels, admittedBy: undefined }], by)
    return requireHost(state, successor.id)
  })
