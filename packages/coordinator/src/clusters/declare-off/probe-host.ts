import { API_PORT } from '@drover/protocol'
import type { HostProbe } from '../../core/health/declare-off.ts'
import { targetAddressOf } from '../../core/paths/choose-paths.ts'
import type { Context } from '../../fleet/context.ts'
import { endpointsOf } from '../../hosts/queries/check-network.ts'
import { probePorts } from '../../hosts/queries/query-host.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'

/** The kubelet's, the API's and ssh's. A firewall that drops one of them may let another through. */
const PORTS = [10_250, API_PORT, 22]

/** Has the other connected members try to connect to a host. Don't call it while holding the lock. */
export const probeHost = async (
  context: Context,
  { resolved }: ClusterRow,
  { host: { id }, maxProbers }: { readonly host: HostRow; readonly maxProbers?: number },
): Promise<readonly HostProbe[]> => {
  const probes = (['ip', 'secondIp'] as const).flatMap((family) => {
    // Include leaving members, because a host may die while it is being removed.
    const ends = endpointsOf(context, { ...resolved, leaving: [] }, family)
    const to = ends.find((end) => end.id === id)
    if (to === undefined) return []
    return ends
      .filter((from) => from !== to && context.state.live.get(from.id)?.online === true)
      .slice(0, maxProbers)
      .map(async (from) => {
        const ip = targetAddressOf(from, to)
        const isOwnAddress = ip === to.ip || to.external?.isLocal === true
        const targets = PORTS.map((port) => ({ host: id, ip, port }))
        const results = await probePorts(context, from.id, { from: null, targets, tries: 1 })
        return results.map(({ port, outcome }) => ({ from: from.name, ip, port, isOwnAddress, outcome }))
      })
  })
  return (await Promise.all(probes)).flat()
}
