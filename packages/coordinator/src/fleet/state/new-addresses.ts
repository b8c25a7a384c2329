import {
  type Address,
  FALLBACK_ROUTE,
  type HostId,
  nodeIpFromConfig,
  type ResolvedConfig,
} from '@drover/protocol'
import { addressesReplacing } from '../../core/planner/addresses/address-moves.ts'
import { interfacesOf } from './measured.ts'
import type { HostRow } from '../../store/hosts.ts'
import { isHostOnline, memberHostsOf, serverHostsOf } from './queries.ts'
import type { FleetState } from './fleet-state.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { nodeNameOfHost } from './host-name.ts'
import { nodeIn, observedClusterOf } from './observed-cluster.ts'

const replacementsOf = (resolved: ResolvedConfig, { id, inventory }: HostRow): readonly Address[] => {
  const { network } = inventory.sections
  return network === undefined ? [] : addressesReplacing(interfacesOf(network), resolved, id)
}

/**
 * Returns the addresses that a host has on its node interface instead of its node address. That interface may
 * have a new name.
 */
export const newNodeAddressesOf = (resolved: ResolvedConfig, host: HostRow): readonly string[] =>
  replacementsOf(resolved, host)
    .map(({ ip }) => ip)
    .filter((ip) => ip !== resolved.node[host.id]?.ip)

export const hasNewNodeAddress = (resolved: ResolvedConfig, host: HostRow | undefined): boolean =>
  host !== undefined && newNodeAddressesOf(resolved, host).length > 0

/** Whether a connected server has a new address. */
export const hasMovedServer = (state: FleetState, resolved: ResolvedConfig): boolean =>
  serverHostsOf(state, resolved.roles).some(
    (host) => isHostOnline(state, host) && hasNewNodeAddress(resolved, host),
  )

/** Returns the interface that has a host's unchanged node address instead of its node interface, if any. */
export const newNodeInterfaceOf = (resolved: ResolvedConfig, host: HostRow): string | undefined =>
  replacementsOf(resolved, host).find(({ ip }) => ip === resolved.node[host.id]?.ip)?.iface

/**
 * Returns the old address of each member whose move is approved but unfinished. An approval stores the new
 * address at once. The host's settings get it later, and its Node last.
 */
export const oldAddressesOf = (state: FleetState, cluster: ClusterRow): ReadonlyMap<HostId, string> => {
  const { resolved } = cluster
  const { nodes } = observedClusterOf(state, cluster)
  return new Map(
    memberHostsOf(state, resolved.roles).flatMap((host) => {
      const old = [
        nodeIpFromConfig(host.facts?.value.facts.config?.text ?? ''),
        nodeIn(nodes, nodeNameOfHost(resolved, host))?.ip,
      ].find((ip) => ip && ip !== FALLBACK_ROUTE.ip && ip !== resolved.node[host.id]?.ip)
      return old ? [[host.id, old]] : []
    }),
  )
}
