import {
  type Fact,
  FALLBACK_ROUTE,
  type HostMeasurements,
  type NetworkSection,
  type ObservedNode,
  type Time,
} from '@drover/protocol'
import type { StoredInventory } from '../../store/hosts.ts'

/** Returns the measurements about a host's interfaces and their addresses. */
export const interfacesOf = ({
  nics,
  defaultRoute,
}: NetworkSection): Pick<
  HostMeasurements,
  'addresses' | 'links' | 'defaultInterface' | 'defaultSource' | 'defaultEvidence' | 'vpns'
> => {
  const vpns = nics.flatMap(({ name, vpn }) => (vpn === undefined ? [] : [{ iface: name, ...vpn }]))
  // The kernel picks an IPv6 source for each destination.
  const source = defaultRoute?.source ?? ''
  return {
    addresses: nics.flatMap((nic) => nic.addresses),
    links: Object.fromEntries(nics.map(({ name, kind }) => [name, kind])),
    defaultInterface: defaultRoute?.iface ?? null,
    ...(source.includes('.') ? { defaultSource: source } : {}),
    ...(defaultRoute === null ? {} : { defaultEvidence: defaultRoute.evidence }),
    ...(vpns.length === 0 ? {} : { vpns }),
  }
}

/** The inventory doesn't record a route's IP family, so a default route without a gateway may be IPv6. */
const lacksIpv6DefaultRoute = ({ nics, routes }: NetworkSection): boolean =>
  nics.some(({ addresses }) => addresses.some(({ ip }) => ip.includes(':'))) &&
  !routes.some(({ dst, via }) => dst === 'default' && (via === null || via.includes(':')))

/** Leaves out Drover's own route to the Service range, which would look like a network that overlaps it. */
const routedNetworksOf = ({ routes }: NetworkSection): string[] =>
  routes
    .filter(
      ({ dst, table, metric }) => table === 'main' && dst !== 'default' && metric !== FALLBACK_ROUTE.metric,
    )
    .map(({ dst }) => dst)

/**
 * Condenses a host's inventory into the measurements that the planner reads, dated by its oldest section.
 * Returns null until every section has been reported.
 */
export const hostMeasurementsOf = (
  inventory: StoredInventory,
  clockOffsetMs: number,
): Fact<HostMeasurements> | null => {
  const { hardware, network, state } = inventory.sections
  if (hardware === undefined || network === undefined || state === undefined) return null
  const seen: Time[] = Object.values(inventory.seenAt)
  const value: HostMeasurements = {
    cpus: hardware.cpu.cores,
    memoryMb: hardware.memoryMb,
    fsyncP99Us: state.data.fsyncP99Us,
    diskFreeMb: state.data.freeMb,
    ...interfacesOf(network),
    ...(lacksIpv6DefaultRoute(network) ? { lacksIpv6DefaultRoute: true } : {}),
    cgroup: state.cgroup,
    clockOffsetMs,
    usedPorts: state.usedPorts,
    foreignK3s: state.foreignK3s,
    kernel: state.kernel,
    modules: state.modules,
    filesystem: state.data.filesystem,
    routes: routedNetworksOf(network),
    ...(inventory.rttUs === undefined ? {} : { rttUs: inventory.rttUs }),
    ...(state.traits === undefined ? {} : { traits: state.traits }),
    ...(state.existing === undefined ? {} : { existing: state.existing }),
  }
  return { value, seenAt: Math.min(...seen) }
}

/** Maps a Kubernetes Node to the state that the planner uses. */
export const nodeStateOf = (node: ObservedNode | undefined): 'absent' | 'notReady' | 'ready' | 'cordoned' => {
  if (node === undefined) return 'absent'
  if (node.cordoned) return 'cordoned'
  return node.ready ? 'ready' : 'notReady'
}
