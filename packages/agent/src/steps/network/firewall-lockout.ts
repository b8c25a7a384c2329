import {
  rulesetAllows,
  canonicalAddress,
  type Ruleset,
  type SshSession,
  type StepParams,
} from '@drover/protocol'
import { isVirtualInterfaceName, VIRTUAL_INTERFACE_KINDS } from '@drover/protocol/net'
import { parseIpAddr } from '../../core/linux/ip.ts'
import type { HostReader } from '../../host/host.ts'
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
