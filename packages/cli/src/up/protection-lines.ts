import { formatNameList } from '@drover/protocol'
import type { HostFirewall } from './host-network.ts'
import { hostsLackingNft } from './install-nft.ts'
import { publicAddressOf } from './protection.ts'
import type { NetworkedHost, Protection } from './protection-types.ts'

export const FIREWALL_NAMES: Readonly<Record<HostFirewall, string>> = {
  ufw: 'ufw',
  firewalld: 'firewalld',
  iptables: 'the saved iptables rules',
}

const namesOf = (hosts: readonly NetworkedHost[]): string => formatNameList(hosts.map(([{ label }]) => label))
/** Continues an item of the overview's list on further lines. */
const withDetails = (item: string, details: readonly string[]): string => [item, ...details].join('\n      ')

const networkLines = ({ nodeNetwork, isOnPublicAddresses, wireguard }: Protection): readonly string[] => {
  const kind = isOnPublicAddresses ? 'network' : 'private network'
  const chosen = nodeNetwork === null ? [] : [`connect the nodes over their ${kind} ${nodeNetwork}`]
  if (!isOnPublicAddresses) return chosen
  return [
    ...chosen,
    wireguard
      ? 'encrypt pod traffic with WireGuard, because nodes use public addresses (to opt out: --no-wireguard)'
      : 'leave pod traffic between hosts unencrypted, although nodes use public addresses',
  ]
}

const firewallLine = (
  { joining: hosts, wireguard, firewallReason }: Protection,
  coordinatorPort: number,
): string => {
  const ssh = [...new Set(hosts.flatMap(([, { sshPorts }]) => sshPorts))]
  const vpnPorts = [...new Set(hosts.flatMap(([, network]) => network.vpnPorts))]
  const hasOwn = hosts.some(([, { firewalls }]) => firewalls.length > 0)
  const who = hasOwn ? "those whom the hosts' own firewalls admit to SSH" : 'anyone'
  const open = [
    ...[...ssh, coordinatorPort].map((port) => `${String(port)}/tcp`),
    ...vpnPorts.map((port) => `${String(port)}/udp`),
  ]
  const inUse = hosts.flatMap(([{ label }, { listeners }]) => {
    const closed = listeners.filter((port) => !open.includes(port))
    return closed.length === 0 ? [] : [`in use on ${label}, and closed too: ${closed.join(', ')}`]
  })
  return withDetails(
    `turn on a firewall on each host, because ${firewallReason ?? ''} (to opt out: --no-firewall)`,
    [
      `SSH (${ssh.join(', ')}), the Kubernetes API (6443) and the coordinator: open to ${who}`,
      `the kubelet (10250), etcd (2379, 2380) and pod traffic (UDP ${wireguard ? '51820, 51821' : '8472'}): open to the nodes`,
      ...(vpnPorts.length === 0 ? [] : [`the hosts' VPN (UDP ${vpnPorts.join(', ')}): open to anyone`]),
      'all other ports, including 80 and 443: closed until you list them under firewall.expose in the spec',
      ...inUse,
    ],
  )
}

const mergeLines = ({ joining, hasFirewall }: Protection): readonly string[] =>
  Object.entries(FIREWALL_NAMES).flatMap(([firewall, name]) => {
    const hosts = joining.filter(([, { firewalls }]) => firewalls.some((one) => one === firewall))
    if (hosts.length === 0) return []
    if (!hasFirewall) return [`not open the cluster's ports in ${name} on ${namesOf(hosts)}`]
    const details = [
      'the accept rules go ahead of the rejects in INPUT and FORWARD, and all other rules stay',
      "in a cloud, the network's security list has to allow these ports too",
    ]
    const item = `open the firewall's ports and the pod network in ${name} on ${namesOf(hosts)}`
    return [withDetails(item, firewall === 'iptables' ? details : [])]
  })

/** The items of the overview that say how the cluster is protected. */
export const protectionLines = (protection: Protection, coordinatorPort: number): readonly string[] => {
  const { joining, hasFirewall, firewallReason } = protection
  const lacking = hostsLackingNft(protection)
  const exposed = joining.filter(
    ([, one]) => publicAddressOf(one) !== undefined && one.firewalls.length === 0,
  )
  const isLeftOpen = !hasFirewall && exposed.length > 0
  return [
    ...networkLines(protection),
    ...(firewallReason === null ? [] : [firewallLine(protection, coordinatorPort)]),
    ...(isLeftOpen ? [`leave all ports open on the public addresses of ${namesOf(exposed)}`] : []),
    ...mergeLines(protection),
    ...(lacking.length === 0 ? [] : [`install the package nftables on ${namesOf(lacking)}`]),
  ]
}
