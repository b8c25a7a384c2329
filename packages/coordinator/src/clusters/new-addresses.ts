import type { ResolvedConfig } from '@drover/protocol'
import type { HostRow } from '../store/hosts.ts'

/** Returns the addresses that a host has on its node interface instead of its node address. */
export const newNodeAddressesOf = (resolved: ResolvedConfig, host: HostRow): readonly string[] => {
  const node = resolved.node[host.id]
  const addresses = host.inventory.sections.network?.nics.flatMap((nic) => nic.addresses) ?? []
  if (addresses.some(({ ip }) => ip === node?.ip)) return []
  return addresses
    .filter(({ ip, iface }) => iface === node?.iface && ip.includes(':') === node.ip.includes(':'))
    .map(({ ip }) => ip)
}
