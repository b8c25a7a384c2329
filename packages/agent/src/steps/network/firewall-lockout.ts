import { canonicalAddress, type Ruleset, type SshSession, type StepParams } from '@drover/protocol'
import { isVirtualInterfaceName, VIRTUAL_INTERFACE_KINDS } from '@drover/protocol/net'
import { rulesetAllows } from '@drover/protocol/firewall'
import { parseIpAddr } from '../../core/linux/ip.ts'
import type { HostReader } from '../../host/host.ts'
import { absolutePath } from '../../host/path.ts'
import { readSshPorts, readSshSessions } from '../../host/read/network.ts'

/** The addresses of interfaces that the firewall doesn't filter. */
const unguardedAddresses = async (
  host: HostReader,
  guarded: readonly string[],
): Promise<ReadonlySet<string>> => {
  const { stdout } = await host.tools.read('ip', ['-j', '-d', 'addr'])
  const links = parseIpAddr(stdout).filter(
    ({ name, kind }) =>
      !guarded.includes(name) &&
      (isVirtualInterfaceName(name) || VIRTUAL_INTERFACE_KINDS.includes(kind ?? '')),
  )
  return new Set(links.flatMap(({ addresses }) => addresses.map(({ ip }) => canonicalAddress(ip))))
}

const isLoopback = (ip: string): boolean => ip.startsWith('127.') || ip === '::1'

const lockoutMessage = ({ peer, port }: SshSession): string =>
  `the SSH session from ${peer} to port ${String(port)} is open now, and the rules would block it`

/**
 * Evaluates the rules without applying them. Returns a message if they would block an open SSH session or
 * close a port listed in `keep`, otherwise null.
 */
export const findFirewallLockout = async (
  host: HostReader,
  ruleset: Ruleset,
  keep: StepParams<'firewall.stage'>['keep'],
): Promise<string | null> => {
  const closed = keep.find(
    ({ port }) =>
      !ruleset.admit.some((one) =>
        rulesetAllows(
          { ...ruleset, admit: [{ ...one, from: 'anyone' }] },
          { from: '0.0.0.0', proto: 'tcp', port },
        ),
      ),
  )
  if (closed !== undefined)
    return `tcp/${String(closed.port)} must stay reachable, but the rules let no one in`
  const sessions = await readSshSessions(host, await readSshPorts(host))
  if (sessions.length === 0) return null
  const unguarded = await unguardedAddresses(host, ruleset.guarded)
  const isGuarded = ({ local }: SshSession): boolean =>
    !isLoopback(local) && !unguarded.has(canonicalAddress(local))
  const blockedSession = sessions.find(
    (session) =>
      isGuarded(session) && !rulesetAllows(ruleset, { from: session.peer, proto: 'tcp', port: session.port }),
  )
  return blockedSession === undefined ? null : lockoutMessage(blockedSession)
}

/** Port 5353 in /proc/net/udp. */
const MDNS_SOCKET = /^ *\d+: \w+:14E9 /m

/** Returns the addresses of filtered interfaces at which the host's `.local` name resolves now. */
export const readMdnsAddresses = async (
  host: HostReader,
  { guarded, localNames }: Ruleset,
): Promise<readonly string[]> => {
  const sockets = localNames === true ? await host.files.text(absolutePath('/proc/net/udp')) : null
  if (!MDNS_SOCKET.test(sockets ?? '')) return []
  const addresses = parseIpAddr((await host.tools.read('ip', ['-4', '-j', '-d', 'addr'])).stdout)
    .filter(({ name }) => guarded.includes(name))
    .flatMap((link) => link.addresses[0]?.ip ?? [])
  const answers = await Promise.all(addresses.map((ip) => host.net.answersMdns(ip, 1_000)))
  return addresses.filter((_, at) => answers[at])
}
