import type { HostMeasurements } from '@drover/protocol'

/**
 * Bridges and tunnels of clusters, containers and VPNs. Their traffic has already passed another interface or
 * another access control.
 */
const VIRTUAL_INTERFACES =
  /^(?:lo$|cni|flannel|kube-|veth|docker|br-|virbr|cali|.*\.cali(?:co)?$|lxc|cilium|nodelocaldns|dummy|ifb|drover|tailscale|zt|wg|tun|tap|ppp)/

/**
 * Returns the sorted interfaces that the firewall filters: all that have an address, except loopback and
 * virtual ones.
 */
export const filteredInterfaces = (
  measured: Pick<HostMeasurements, 'addresses'>,
  nodeInterface: string,
): readonly string[] => {
  const external = measured.addresses
    .map(({ iface }) => iface)
    .filter((iface) => !VIRTUAL_INTERFACES.test(iface))
  return [...new Set([nodeInterface, ...external])].toSorted()
}
