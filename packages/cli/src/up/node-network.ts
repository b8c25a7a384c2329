// The network on which the nodes reach each other: that of `--network`, or else that of the default route.
import { formatNameList, isInAny, mergeCidrs, parseCidr } from '@drover/protocol'
import { sortNodeAddresses } from '@drover/protocol/net'
import { CliError } from '../cli-error.ts'
import { ipOf } from './choose-addresses.ts'
import type { InterfaceAddress } from './host-network.ts'
import type { NetworkedHost } from './protection-types.ts'

export const parseNetworkOption = (text: string): string => {
  const [cidr] = parseCidr(text)?.family === 4 ? mergeCidrs([text]) : []
  if (cidr !== undefined) return cidr
  if (/^[a-z][\w.-]{0,14}$/i.test(text)) return text
  throw new CliError(
    2,
    `--network ${JSON.stringify(text.slice(0, 100))} is neither an interface nor an IPv4 network`,
    {
      remedy: 'Use a name such as tailscale0, or a CIDR such as 192.168.1.0/24.',
    },
  )
}

/** Returns the IPv4 address that a host's Node is going to have. */
export const nodeAddressOf = (
  [{ facts }, { interfaces }]: NetworkedHost,
  network: string | null | undefined,
): InterfaceAddress | undefined => {
  const routeSource = ipOf(facts.addresses[0] ?? '')
  const all = interfaces.map((one) => ({ ...one, ip: ipOf(one.cidr), dynamic: one.isLeased }))
  const wanted = network ?? all.find(({ ip }) => ip === routeSource)?.iface ?? ''
  return sortNodeAddresses(all, facts.hasDefaultRoute ? routeSource : undefined).find(
    ({ iface, ip }) => iface === wanted || isInAny([wanted], ip),
  )
}

export const missingNetworkProblems = (
  hosts: readonly NetworkedHost[],
  network: string,
): readonly CliError[] =>
  hosts
    .filter((host) => nodeAddressOf(host, network) === undefined)
    .map(([{ label }, { interfaces }]) => {
      const has = interfaces.map(({ iface, cidr }) => `${cidr} on ${iface}`).join(', ')
      return new CliError(1, `${label} has no IPv4 address on ${network}; it has ${has || 'none'}`, {
        remedy: 'Connect it to that network, or name another with --network.',
      })
    })

/**
 * Returns a note that names the servers with DHCP leases. A lease isn't an error, because an address reserved
 * in the router looks the same.
 */
export const leaseNote = (
  servers: readonly NetworkedHost[],
  network: string | null | undefined,
): string | null => {
  const leased = servers.filter((host) => nodeAddressOf(host, network)?.isLeased === true)
  if (leased.length === 0) return null
  const names = formatNameList(leased.map(([{ label }]) => label))
  return `${names} ${leased.length === 1 ? 'has its address' : 'have their addresses'} from DHCP. A server whose address changes is out of the cluster until it has been moved, so reserve ${leased.length === 1 ? 'it' : 'them'} in your router if you can.`
}
