import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { runOrThrow } from './command.ts'
import type { Bridge } from './lab-state.ts'
import { netnsFile } from './paths.ts'

/** Formats an IP address for use in a URL, with brackets for IPv6. */
export const toUrlHost = (address: string): string => (isIpv6(address) ? `[${address}]` : address)

/** Checks whether an address is IPv6. The address may have a prefix length. */
export const isIpv6 = (address: string): boolean => address.includes(':')

/**
 * Returns the network of the lab's outside machine: a documentation range (RFC 5737 or RFC 3849) in the
 * hosts' address family, routed by the lab's router.
 */
export const outsideMachineNetwork = (
  bridges: readonly Bridge[],
): { readonly gateway: string; readonly address: string } =>
  isIpv6(firstBridge(bridges).address)
    ? { gateway: '2001:db8:51::1/64', address: '2001:db8:51::9/64' }
    : { gateway: '198.51.100.1/24', address: '198.51.100.9/24' }

/** Returns the admin machine's address: the first bridge's address with 2 as its last part, e.g. 10.0.0.2/24. */
export const adminAddress = (bridges: readonly Bridge[]): string =>
  withLastAddressPart(firstBridge(bridges).address, 2)

/**
 * Replaces the last part of an address. With 11, `10.0.0.1/24` becomes `10.0.0.11/24` and `fd0a::1/64`
 * becomes `fd0a::11/64`.
 */
export const withLastAddressPart = (address: string, number: number): string =>
  address.replace(/[^.:]*(?=\/)/, String(number))

export const stripPrefixLength = (address: string): string => address.split('/')[0] ?? address

/**
 * Returns the bridge that carries the admin machine and the default routes. Every lab has at least one
 * bridge.
 */
export function firstBridge(bridges: readonly Bridge[]): Bridge {
  const [first] = bridges
  if (first === undefined) throw new Error('a lab has at least one bridge')
  return first
}

/** Creates the lab's router and bridges, and attaches the namespaces of the admin and outside machines. */
export async function createLabNetwork(lab: string, bridges: readonly Bridge[]): Promise<void> {
  for (const name of ['router', 'admin', 'stranger']) await makeNamespace(netnsFile(lab, name))
  const stranger = outsideMachineNetwork(bridges)
  const outside = { name: 'out0', address: stranger.gateway }
  await runInNamespace(lab, 'router', [
    'ip link set lo up',
    'echo 1 >/proc/sys/net/ipv4/ip_forward',
    'echo 1 >/proc/sys/net/ipv6/conf/all/forwarding',
    ...[...bridges, outside].flatMap(bridgeLines),
    ...vethLines(lab, 'admin', firstBridge(bridges).name),
    ...vethLines(lab, 'stranger', outside.name),
  ])
  const gateway = stripPrefixLength(firstBridge(bridges).address)
  await runInNamespace(lab, 'admin', vantageLines(adminAddress(bridges), gateway))
  await runInNamespace(lab, 'stranger', vantageLines(stranger.address, stripPrefixLength(stranger.gateway)))
}

/** Runs shell commands in one of a lab's network namespaces. Throws if any fails. */
export async function runInNamespace(
  lab: string,
  namespace: string,
  lines: readonly string[],
): Promise<void> {
  await runOrThrow(['nsenter', `--net=${netnsFile(lab, namespace)}`, 'sh', '-euc', lines.join('\n')])
}

async function makeNamespace(file: string): Promise<void> {
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(file, '')
  await runOrThrow(['unshare', `--net=${file}`, 'true'])
}

/** Disables duplicate address detection, which would make an IPv6 address unusable for its first second. */
const withoutDad = (address: string): string => (isIpv6(address) ? `${address} nodad` : address)

// Returns the commands that create a bridge. `forward_delay 0` stops a new port from waiting 15 s before it
// forwards traffic. Without a MAC address of its own, a bridge takes one from its ports, which come and go.
const bridgeLines = (bridge: Bridge, index: number): string[] => [
  `ip link add ${bridge.name} address 06:00:00:00:00:${index.toString(16).padStart(2, '0')} type bridge forward_delay 0`,
  `ip addr add ${withoutDad(bridge.address)} dev ${bridge.name}`,
  `ip link set ${bridge.name} up`,
]

const vethLines = (lab: string, namespace: string, bridge: string): string[] => [
  `ip link add ${namespace} type veth peer name eth0 netns ${netnsFile(lab, namespace)}`,
  `ip link set ${namespace} master ${bridge} up`,
]

const vantageLines = (address: string, gateway: string): string[] => [
  'ip link set lo up',
  `ip addr add ${withoutDad(address)} dev eth0`,
  'ip link set eth0 up',
  `ip route add default via ${gateway}`,
]
