import { DroverError, type HostId } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import { requireHost } from '../../fleet/state/host-name.ts'
import { planDrain, planReboot, planUncordon } from '../../clusters/maintenance/plan-maintenance.ts'
import { readHostReboot, rebootFreeHost } from '../../clusters/maintenance/reboot-free-host.ts'
import { declareOff, undoDeclareOff } from '../../clusters/declare-off/declare-off.ts'
import { readDeclaration } from '../../clusters/declare-off/read-declaration.ts'
import { startRebootRollout } from '../../automation/rollouts/kinds/reboot.ts'
import { memberHostsOf } from '../../fleet/state/queries.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { rolloutView } from '../../automation/rollouts/rollout-view.ts'
import type { Handlers } from '../types.ts'
import { planResponse, requireCluster } from './helpers/lookups.ts'
import { planShutdown } from '../../clusters/maintenance/plan-shutdown.ts'

/** A host of another cluster gets the same answer as one that doesn't exist. */
const requireMembers = (
  { state }: Pick<Context, 'state'>,
  cluster: ClusterRow,
  names: readonly string[] | undefined,
): readonly HostId[] | undefined => {
  const members = new Map(memberHostsOf(state, cluster.resolved.roles).map(({ name, id }) => [name, id]))
  return names?.map((name) => {
    const id = members.get(name)
    if (id === undefined)
      throw new DroverError('resource.unknown', `${name} isn't a host in cluster ${cluster.name}`)
    return id
  })
}

/** Handlers for drains, reboots and hosts that are off. */
export const maintenanceHandlers: Handlers<'maintenance'> = {
  'maintenance.drain': async (context, { params, body, principal: { name: by } }) => {
    const cluster = requireCluster(context, params.name)
    const hosts = requireMembers(context, cluster, body.hosts)
    return planResponse(context, await planDrain(context, cluster, { ...body, hosts, by }))
  },

  'maintenance.uncordon': async (context, { params, body, principal: { name: by } }) => {
    const cluster = requireCluster(context, params.name)
    const hosts = requireMembers(context, cluster, body.hosts)
    return planResponse(context, await planUncordon(context, cluster, { ...body, hosts, by }))
  },

  'maintenance.reboot': async (context, { params, body, principal: { name: by } }) => {
    const cluster = requireCluster(context, params.name)
    const hosts = requireMembers(context, cluster, body.hosts)
    return planResponse(context, await planReboot(context, cluster, { ...body, hosts, by }))
  },

  'maintenance.shutdown': async (context, { params, body, principal: { name: by } }) =>
    planResponse(context, await planShutdown(context, requireCluster(context, params.name), { ...body, by })),

  'maintenance.reboot-many': async (context, { body, principal }) => {
    const { clusters, freeHosts, strategy, ...options } = body
    const rollout = await startRebootRollout(context, {
      clusters: clusters.map(({ name, hosts }) => ({
        cluster: name,
        hosts: requireMembers(context, requireCluster(context, name), hosts) ?? [],
      })),
      freeHosts: freeHosts.map((name) => requireHost(context.state, name)),
      options,
      strategy,
      by: principal.name,
    })
    return rolloutView(rollout)
  },

  'maintenance.reboot-host': (context, { params, body, principal }) =>
    rebootFreeHost(context, params.name, { ...body, by: principal.name }),

  'maintenance.read-reboot': async (context, { params }) =>
    readHostReboot(context, requireHost(context.state, params.name), params.id),

  'maintenance.declare-off': (context, { params, body, principal }) =>
    declareOff(context, params.name, { ...body, by: principal.name }),

  'maintenance.undo-declare-off': (context, { params, principal }) =>
    undoDeclareOff(context, params.name, principal.name),

  'maintenance.read-declare-off': (context, { params }) => readDeclaration(context, params.name, params.id),
}
