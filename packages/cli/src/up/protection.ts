import { firewallReasonOf, type HostExposure, needsWireguard } from '@drover/protocol/net'
import { formatNameList, isPublicAddress } from '@drover/protocol/summary'
import { CliError } from '../cli-error.ts'
import { rootCommandLine, type SshHost } from './check-hosts.ts'
import { ipOf } from './choose-addresses.ts'
import type { Target } from './choose-cluster.ts'
import type { HostNetwork, HostNetworks } from './host-network.ts'
import { nftInstallCommand } from './install-nft.ts'
import { missingNetworkProblems, nodeAddressOf } from './node-network.ts'
import type { UpOptions } from './options.ts'
import { findPrivateNetwork } from './private-network.ts'
import { type Session, throwProblems } from './session.ts'
import type { NetworkedHost, Protection } from './protection-types.ts'

export const publicAddressOf = ({ addresses }: HostNetwork): string | undefined =>
  addresses.map(ipOf).find(isPublicAddress)

/** The planner takes the source address of the default route. */
const isPublicByDefault = ([{ facts }]: NetworkedHost): boolean =>
  isPublicAddress(ipOf(facts.addresses[0] ?? ''))

const exposureOf = (host: NetworkedHost, nodeNetwork: string | null): HostExposure => {
  const [, network] = host
  return {
    hasPublicAddress: publicAddressOf(network) !== undefined,
    hasOwnFirewall: network.firewalls.length > 0,
    isNodePublic:
      nodeNetwork === null
        ? isPublicByDefault(host)
        : isPublicAddress(ipOf(nodeAddressOf(host, nodeNetwork)?.cidr ?? '')),
    lacksWireguard: network.hasWireguard === false,
  }
}

/** Predicts the planner's choices for these hosts, with its own rules. */
export const expectProtection = (
  joining: readonly NetworkedHost[],
  {
    nodeNetwork,
    target,
  }: { readonly nodeNetwork: string | null; readonly target: Pick<Target, 'approved' | 'stated'> },
  options: Pick<UpOptions, 'firewall' | 'wireguard'>,
): Protection => {
  const { hasFirewall, backend, nodeNetwork: stated } = { ...target.stated }
  const isNew = target.approved === null
  const hosts = joining.map((host) => exposureOf(host, stated ?? nodeNetwork))
  const firewallReason =
    hasFirewall === undefined && options.firewall
      ? firewallReasonOf(hosts.filter(({ hasPublicAddress }) => isNew || hasPublicAddress))
      : null
  const isBackendOpen = isNew && backend === undefined
  return {
    joining,
    nodeNetwork,
    isOnPublicAddresses: isBackendOpen && hosts.some(({ isNodePublic }) => isNodePublic),
    wireguard: isBackendOpen ? options.wireguard && needsWireguard(hosts) : backend === 'wireguard-native',
    hasFirewall: hasFirewall ?? firewallReason !== null,
    firewallReason,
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

/** Finds out how the joining `hosts` will be protected, and throws if one of them can't be. Changes nothing. */
export const planProtection = async (
  session: Session,
  { hosts, networks, target, options }: Inputs,
): Promise<Protection> => {
  const joining = options.adopt === true ? [] : [...networks].filter(([host]) => hosts.includes(host))
  const isNewSpec = target.stated === null && options.adopt !== true
  const nodeNetwork = isNewSpec ? await chooseNodeNetwork(session, joining, options) : null
  const protection = expectProtection(joining, { nodeNetwork, target }, options)
  const choices =
    target.stated?.backend === undefined
      ? `Or connect the hosts by a private network. Or, to send pod traffic unencrypted: ${session.commandLine} --no-wireguard`
      : 'Or leave the host out.'
  const optOut =
    protection.firewallReason === null
      ? 'set firewall: false in the spec.'
      : `run: ${session.commandLine} --no-firewall`
  throwProblems(session, [
    ...(protection.hasFirewall ? joining.map((one) => firewallProblem(one, optOut)) : []),
    ...(protection.wireguard ? wireguardProblems(joining, choices) : []),
  ])
  return protection
}
