import { rulesetAllows, canonicalAddress, type Ruleset } from '@drover/protocol'
import type { Member } from '../cluster-state/members.ts'

const isLoopback = (ip: string): boolean => ip.startsWith('127.') || ip === '::1'

/**
 * Returns the host's open SSH sessions that the ruleset would block, each as `peer to port`. Sessions on
 * unfiltered interfaces are ignored.
 */
export const blockedSshSessions = (
  { measured, own }: Pick<Member, 'measured' | 'own'>,
  ruleset: Ruleset,
): readonly string[] => {
  const unfiltered = new Set(
    (measured?.value.addresses ?? [])
      .filter(({ iface }) => !ruleset.guarded.includes(iface))
      .map(({ ip }) => canonicalAddress(ip)),
  )
  const isFiltered = (local: string): boolean =>
    !isLoopback(local) && !unfiltered.has(canonicalAddress(local))
  const blocked = own.firewall.ssh.filter(
    ({ local, port, peer }) =>
      isFiltered(local) && !rulesetAllows(ruleset, { from: peer, proto: 'tcp', port }),
  )
  return [...new Set(blocked.map(({ peer, port }) => `${peer} to port ${String(port)}`))]
}
