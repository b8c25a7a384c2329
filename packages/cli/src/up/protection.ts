import { cidrStringsOverlap, formatNameList, mergeCidrs } from '@drover/protocol'
import { isPublicAddress } from '@drover/protocol/summary'
import { CliError } from '../cli-error.ts'
import { rootCommandLine, type SshHost } from './check-hosts.ts'
import { ipOf } from './choose-addresses.ts'
import type { Target } from './choose-cluster.ts'
import type { HostNetwork, HostNetworks } from './host-network.ts'
import { nftInstallCommand } from './install-nft.ts'
import { missingNetworkProblems, nodeAddressOf } from './node-network.ts'
import type { UpOptions } from './options.ts'
import { CLUSTER_RANGES, findPrivateNetwork } from './private-network.ts'
import { type Session, throwProblems } from './session.ts'
import { protectionIn } from './written-protection.ts'
import type { NewProtection, NetworkedHost, Protection } from './protection-types.ts'

export const ANYWHERE = ['0.0.0.0/0', '::/0'] as const

export const publicAddressOf = ({ addresses }: HostNetwork): string | undefined =>
  addresses.map(ipOf).find(isPublicAddress)

/** The planner takes the source address of the default route. */
const isPublicByDefault = ([{ facts }]: NetworkedHost): boolean =>
  isPublicAddress(ipOf(facts.addresses[0] ?? ''))

/**
 * Returns the admin networks, which may use SSH. By default SSH stays open to everyone, because the user's
 * address may change. If the hosts' own firewalls limit SSH, their sources are used instead, because Drover
 * opens the same ports in those firewalls.
 */
const adminsOf = (networks: readonly HostNetwork[]): readonly string[] => {
  if (networks.every(({ sshSources }) => sshSources === null)) return ANYWHERE
  // A single host's firewall rules are tested by the coordinator on that host, so the host's own address must
  // be an admin.
  const own = networks.length === 1 ? (networks[0]?.addresses.slice(0, 1).map(ipOf) ?? []) : []
  const named = networks.flatMap(({ sshSources }) => sshSources ?? [])
  return mergeCidrs([
    ...named.filter((cidr) => !cidrStringsOverlap(cidr, CLUSTER_RANGES)),
    ...networks.map(({ sshClient }) => sshClient).filter((ip) => ip !== ''),
    ...own,
  ])
}

/** Decides on the firewall and on encryption, once it is known on which network the nodes are. */
export const chooseProtection = (
  hosts: readonly NetworkedHost[],
  nodeNetwork: string | null,
  options: Pick<UpOptions, 'firewall' | 'wireguard'>,
): NewProtection => {
  const networks = hosts.map(([, network]) => network)
  const isOnPublicAddresses = hosts.some((host) =>
    nodeNetwork === null
      ? isPublicByDefault(host)
      : isPublicAddress(ipOf(nodeAddressOf(host, nodeNetwork)?.cidr ?? '')),
  )
  const needsFirewall = networks.some((one) => publicAddressOf(one) !== undefined || one.firewalls.length > 0)
  const ssh = [...new Set(networks.flatMap(({ sshPorts }) => sshPorts))]
  const vpnPorts = [...new Set(networks.flatMap((one) => one.vpnPorts))]
  const firewall = { admins: adminsOf(networks), ssh, ...(vpnPorts.length > 0 && { vpnPorts }) }
  // A single host needs WireGuard only for hosts added later, so it may go without if it lacks support.
  const isWireguardUseful = networks.length > 1 || networks[0]?.hasWireguard === true
  return {
    nodeNetwork,
    isOnPublicAddresses,
    wireguard: options.wireguard && isOnPublicAddresses && isWireguardUseful,
    firewall: options.firewall && needsFirewall ? firewall : null,
  }
}

const firewallProblem = ([host, network]: NetworkedHost, optOut: string): CliError | null => {
  const { firewalls, otherFirewall, nftVersion, packageManager } = network
  const problem = (text: string, fix: string): CliError =>
    new CliError(1, `${host.label} ${text}`, {
      remedy: `${fix}. Or, to do without Drover's firewall, ${optOut}`,
    })
  if (otherFirewall !== null)
    return problem(
      `has a firewall in which Drover can't open the cluster's ports: ${otherFirewall} drops by default`,
      `Turn it off, also for the next boot. To see its rules: ${rootCommandLine(host, otherFirewall.includes('iptables') ? 'iptables -S' : 'nft list ruleset')}`,
    )
  if (firewalls.includes('ufw') && firewalls.includes('firewalld'))
    return problem('runs both ufw and firewalld', `Turn one off: ${rootCommandLine(host, 'ufw disable')}`)
  if (nftVersion?.startsWith('0.') === true)
    return problem(`has nft ${nftVersion}, and the firewall needs 1.0 or newer`, 'Upgrade its system')
  return nftVersion === null && nftInstallCommand(packageManager) === null
    ? problem('lacks nft, which the firewall needs', 'Install the package nftables there')
    : null
}

const wireguardProblems = (hosts: readonly NetworkedHost[], choices: string): readonly CliError[] => {
  const lacking = hosts.filter(([, { hasWireguard }]) => hasWireguard === false).map(([{ label }]) => label)
  if (lacking.length === 0) return []
  const message = `the kernel of ${formatNameList(lacking)} has no WireGuard, which encrypts the pod traffic between the hosts`
  return [
    new CliError(1, message, { remedy: `Boot a kernel that has it (Linux 5.6 or newer does). ${choices}` }),
  ]
}

type Inputs = {
  readonly hosts: readonly SshHost[]
  readonly networks: HostNetworks
  readonly target: Target
  readonly options: UpOptions
}

const forExistingSpec = (session: Session, joining: readonly NetworkedHost[], text: string) => {
  const { firewall, wireguard } = protectionIn(text)
  throwProblems(session, [
    ...(firewall ? joining.map((one) => firewallProblem(one, 'remove firewall from the spec.')) : []),
    ...(wireguard ? wireguardProblems(joining, 'Or leave the host out.') : []),
  ])
  return { joining, chosen: null, hasFirewall: firewall }
}

const chooseNodeNetwork = async (
  session: Session,
  hosts: readonly NetworkedHost[],
  { network }: UpOptions,
): Promise<string | null> => {
  if (network !== undefined) {
    throwProblems(session, missingNetworkProblems(hosts, network))
    return network
  }
  if (hosts.length < 2 || !hosts.some(isPublicByDefault)) return null
  session.progress.stage('Looking for a private network between the hosts')
  return findPrivateNetwork(hosts)
}

/** Decides how the joining `hosts` are protected, and throws if one of them can't be. Changes nothing. */
export const planProtection = async (
  session: Session,
  { hosts, networks, target, options }: Inputs,
): Promise<Protection> => {
  if (options.adopt === true) return { joining: [], chosen: null, hasFirewall: false }
  const joining = [...networks].filter(([host]) => hosts.includes(host))
  const text = target.written ?? target.approved?.text
  if (text !== undefined) return forExistingSpec(session, joining, text)
  const chosen = chooseProtection(joining, await chooseNodeNetwork(session, joining, options), options)
  const choices = `Or connect the hosts by a private network. Or, to send pod traffic unencrypted: ${session.commandLine} --no-wireguard`
  const optOut = `run: ${session.commandLine} --no-firewall`
  throwProblems(session, [
    ...(chosen.firewall === null ? [] : joining.map((one) => firewallProblem(one, optOut))),
    ...(chosen.wireguard ? wireguardProblems(joining, choices) : []),
  ])
  return { joining, chosen, hasFirewall: chosen.firewall !== null }
}
