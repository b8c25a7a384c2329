import type { Address, HostId, PlannerInput } from '@drover/protocol'
import { k3sOptionsFor } from '@drover/protocol/spec'
import { isPublicAddress } from '@drover/protocol/summary'

/** True if flannel reaches a host at a public address, outside any VPN that the spec names. */
export const hasPublicPodTraffic = (
  { spec, resolved }: Pick<PlannerInput, 'spec' | 'resolved'>,
  id: HostId,
  addresses: readonly Address[] = [],
): boolean => {
  const { ip = '', flannelIface, externalIps = [] } = resolved.node[id] ?? {}
  if (externalIps.length > 0 && k3sOptionsFor(spec, 'server')['flannel-external-ip'] === true)
    return externalIps.some(isPublicAddress)
  return isPublicAddress(addresses.find(({ iface }) => iface === flannelIface)?.ip ?? ip)
}
