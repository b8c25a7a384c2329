import type { Measured } from '@drover/protocol'

/**
 * Bridges and tunnels of clusters, containers and VPNs. Their traffic has already passed another interface or
 * another access control.
 */
const INNER =
  /^(?:lo$|cni|flannel|kube-|veth|docker|br-|virbr|cali|lxc|cilium|nodelocaldns|dummy|ifb|drover|tailscale|zt|wg|tun|tap|ppp)/

/**
 * Returns the sorted interfaces that the firewall filters: all that have an address, except loopback and
 * virtual ones.
 */
export const guardedInterfaces = (
  measured: Pick<Measured, 'addresses'>,
  nodeInterface: string,
): readonly string[] => {
  const outer = measured.addresses.map(({ iface }) => iface).filter((iface) => !INNER.test(iface))
  return [...new Set([nodeInterface, ...outer])].toSorted()
}
