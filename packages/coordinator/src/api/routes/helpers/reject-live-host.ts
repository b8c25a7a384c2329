import { DroverError } from '@drover/protocol'
import type { Context } from '../../../context/context.ts'
import type { HostRow } from '../../../store/hosts.ts'
import { livenessSeenByCluster } from '../../../state/peer-liveness.ts'
import { clusterOfHost } from '../../../state/fleet-state.ts'

/**
 * Throws resource.conflict if a cluster's host is still alive: its agent is connected, its Node is Ready, or
 * etcd members reach it.
 */
export const throwIfHostAlive = ({ state, now }: Pick<Context, 'state' | 'now'>, host: HostRow): void => {
  const { name } = host
  const cluster = clusterOfHost(state, host.id)
  if (cluster === null) return
  if (state.live.get(host.id)?.online === true)
    throw new DroverError(
      'resource.conflict',
      `${name} is connected, so it isn't gone: to take it out of ${cluster.name}, remove it from the spec and apply that`,
    )
  const evidence = livenessSeenByCluster(state, { cluster, host }, now())
  if (evidence !== null)
    throw new DroverError(
      'resource.conflict',
      `only the Drover agent on ${name} is silent: k3s still runs there, as ${evidence === 'node' ? 'its Node is Ready' : 'the other etcd members reach it'}. Shut it down first if you want to replace it`,
    )
}
