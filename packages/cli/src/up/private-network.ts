import { cidrContains, cidrStringsOverlap, mergeCidrs, parseCidr, shellQuote } from '@drover/protocol'
import { isPrivateAddress } from '@drover/protocol/summary'
import type { SshHost } from './check-hosts.ts'
import { ipOf } from './choose-addresses.ts'
import type { HostNetwork } from './host-network.ts'

/** k3s's default networks of pods and Services, which nodes may not overlap. */
const CLUSTER_RANGES = '10.42.0.0/15'
const MAX_CANDIDATES = 4
/**
 * Each host tests this many other hosts. That covers every pair among three hosts, and doesn't flood any sshd
 * when there are many hosts.
 */
const PEERS_PER_HOST = 2

type AddressesAndRoutes = Pick<HostNetwork, 'addresses' | 'routes'>

/** A network that has exactly one address of each host. `ips` is in the order of the hosts. */
export type Candidate = { readonly cidr: string; readonly ips: readonly string[] }

const isPrivateIpv4 = (cidr: string): boolean => !cidr.includes(':') && isPrivateAddress(ipOf(cidr))
const prefixOf = (cidr: string): number => Number(cidr.split('/')[1])

const candidateOf = (hosts: readonly AddressesAndRoutes[], cidr: string): readonly Candidate[] => {
  const network = parseCidr(cidr)
  if (network === null || cidrStringsOverlap(cidr, CLUSTER_RANGES)) return []
  const found = hosts.map(({ addresses }) => addresses.map(ipOf).filter((ip) => cidrContains(network, ip)))
  const ips = found.flat()
  const isOneEach = found.every(({ length }) => length === 1) && new Set(ips).size === ips.length
  return isOneEach ? [{ cidr, ips }] : []
}

/**
 * Lists the private networks that the hosts may share. The first host's subnets and routes come first,
 * because they also fit hosts that are added later. Then come ever wider networks around its addresses.
 */
export const privateCandidates = (hosts: readonly AddressesAndRoutes[]): readonly Candidate[] => {
  const own = (hosts[0]?.addresses ?? []).filter(isPrivateIpv4)
  const known = [...own, ...(hosts[0]?.routes ?? []).filter(isPrivateIpv4)].toSorted(
    (a, b) => prefixOf(b) - prefixOf(a),
  )
  const guessed = [24, 20, 16, 14, 12, 11].flatMap((prefix) =>
    own.map((one) => `${ipOf(one)}/${String(prefix)}`),
  )
  const all = [...known, ...guessed]
    .flatMap((cidr) => mergeCidrs([cidr]))
    .flatMap((cidr) => candidateOf(hosts, cidr))
    .filter(({ ips }) => ips.every(isPrivateAddress))
  return all
    .filter(({ ips }, at) => all.findIndex((other) => other.ips.join() === ips.join()) === at)
    .slice(0, MAX_CANDIDATES)
}

/**
 * Builds a script that succeeds if a host's sshd answers at an address. The SSH port is the only port that
 * the host's firewall is known to allow. The host key distinguishes the host from another machine with the
 * same private address.
 */
const reachScript = (ip: string, { sshPorts: [port = 22], hostKey }: HostNetwork): string => {
  const banner = `curl -s --noproxy '*' --http0.9 -m 5 http://${ip}:${String(port)} | grep -aq ^SSH-`
  const type = /ed25519|ecdsa|rsa/.exec(hostKey)?.[0]
  if (type === undefined) return banner
  const scan = `ssh-keyscan -T 5 -t ${type} -p ${String(port)} ${ip} | grep -qF -- ${shellQuote(hostKey)}`
  return `if command -v ssh-keyscan >/dev/null; then ${scan}; else ${banner}; fi`
}

/** Returns a private network on which the hosts reach each other, or null. */
export const findPrivateNetwork = async (
  hosts: readonly (readonly [SshHost, HostNetwork])[],
): Promise<string | null> => {
  for (const { cidr, ips } of privateCandidates(hosts.map(([, network]) => network))) {
    const scripts = hosts.map(([, network], at) => reachScript(ips[at] ?? '', network))
    const results = await Promise.all(
      hosts.flatMap(([host], at) =>
        [...scripts.slice(at + 1), ...scripts.slice(0, at)]
          .slice(0, PEERS_PER_HOST)
          .map((script) => host.root.run(script)),
      ),
    )
    if (results.every(({ code }) => code === 0)) return cidr
  }
  return null
}
