import { canonicalRuleset, rulesDigest } from '@drover/protocol'
import type { HostWriter } from '../host.ts'
import { isVetoed } from '../read/policy.ts'

/**
 * Opens a TCP port to the nodes and admin networks, for a coordinator that has moved to this host. The saved
 * rules are changed, so drift repair and a reboot keep the port until other rules are committed. It only
 * allows more traffic, so it needs no trial.
 */
export const openCoordinatorPort = async (
  host: HostWriter,
  port: number,
): Promise<'opened' | 'no-firewall' | 'vetoed'> => {
  const saved = await host.firewall.saved()
  if (saved === null) return 'no-firewall'
  const openings = (['nodes', 'admins'] as const).map((from) => ({
    from,
    proto: 'tcp' as const,
    ports: [port],
  }))
  const ruleset = canonicalRuleset({ ...saved, admit: [...saved.admit, ...openings] })
  if (await isVetoed(host)) return rulesDigest(ruleset) === rulesDigest(saved) ? 'opened' : 'vetoed'
  await host.firewall.commit(ruleset)
  return 'opened'
}
