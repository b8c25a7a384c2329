import { type Ruleset, type RulesetDigests, rulesetDigests } from '@drover/protocol'
import { effectiveRulesets, type FirewallState } from '../core/firewall/state.ts'
import { createFirewallFactReader, type FirewallObservation } from '../facts/readers/firewall.ts'
import type { HostReader, HostWriter } from '../host/host.ts'
import { findMissingHostPorts, restoreHostPorts } from './host-ports.ts'
import { findStalledKubeProxy, resyncKubeProxy } from './kube-proxy.ts'
import { findMissingMasquerading, restoreMasquerading } from './masquerade.ts'
import type { DriftRepair } from './drift-repair.ts'
import { isVetoed } from '../host/read/policy.ts'

/**
 * The active rules, the committed rules, and any fault outside Drover's table. Null if the host has no
 * firewall backend.
 */
type ObservedFirewall =
  | (FirewallObservation & {
      readonly committed: RulesetDigests | null
      readonly external: ExternalFault | null
    })
  | null

type TableFault = 'gone' | 'differs' | 'expired'
/**
 * A fault outside Drover's table: ufw or firewalld blocks cluster ports (`lacking`) or has rules that are no
 * longer needed (`surplus`), or pods have lost their hostPort, masquerading or Service rules (`flushed`).
 */
type ExternalFault = 'lacking' | 'surplus' | 'flushed'
type Fault = TableFault | ExternalFault

/** Caches the digests of committed rules, which are checked every few seconds and rarely change. */
const DIGEST_CACHE = new WeakMap<Ruleset, RulesetDigests>()

const committedDigests = (committed: Ruleset): RulesetDigests =>
  DIGEST_CACHE.getOrInsertComputed(committed, rulesetDigests)

const findExternalFault = async (
  host: HostReader,
  rulesets: readonly Ruleset[],
): Promise<ExternalFault | null> => {
  const differs = await host.firewall.compare(rulesets)
  if (differs === 'lacking' || rulesets.length === 0) return differs
  const missing = [
    ...(await findMissingMasquerading(host)),
    ...(await findMissingHostPorts(host)),
    ...(await findStalledKubeProxy(host)),
  ]
  return missing.length > 0 ? 'flushed' : differs
}

const observe = async (host: HostReader): Promise<ObservedFirewall> => {
  const backend = await host.firewall.backend()
  if (backend === null) return null
  const committed = await host.firewall.saved()
  const state = await host.firewall.state()
  const external = await findExternalFault(host, effectiveRulesets(state, committed))
  return { backend, committed: committed === null ? null : committedDigests(committed), state, external }
}

const repair = async (host: HostWriter, fault: Fault): Promise<void> => {
  if (fault === 'lacking') return host.firewall.open()
  if (fault === 'surplus') return host.firewall.align()
  if (fault !== 'flushed') return host.firewall.restore()
  try {
    await resyncKubeProxy(host, await findStalledKubeProxy(host))
    await restoreMasquerading(host, await findMissingMasquerading(host))
  } finally {
    await restoreHostPorts(host, await findMissingHostPorts(host))
  }
}

const isSame = (a: RulesetDigests, b: RulesetDigests): boolean =>
  a.rules === b.rules && a.members === b.members

/**
 * Returns how the active firewall rules differ from the committed ones, or null. Always null while new rules
 * are staged, because a rollback timer already guards those.
 */
export const detectFirewallDrift = (
  state: FirewallState,
  committed: RulesetDigests | null,
): TableFault | null => {
  if (committed !== null && state.active === null && state.staged === null)
    return state.expired ? 'expired' : 'gone'
  if (state.staged !== null) return null
  if (state.expired) return 'expired'
  if (committed === null || state.active === null) return null
  return isSame(state.active.digests, committed) ? null : 'differs'
}

/** Restores the rules committed by firewall.commit if something else flushes or changes them. */
export const firewallDriftRepair: DriftRepair<'firewall', ObservedFirewall, Fault> = {
  name: 'the firewall',
  fact: 'firewall',
  createFactReader: (host, { observe, repairs }) =>
    createFirewallFactReader({ host, repairs, monotonic: () => performance.now(), observe }),
  observe,
  detect: (observed) =>
    observed === null ? null : (detectFirewallDrift(observed.state, observed.committed) ?? observed.external),
  repair,
  logMessages: {
    gone: 'restored the firewall rules: their table was gone',
    differs: 'restored the firewall rules: something had changed them',
    expired: 'restored the firewall rules: a trial had ended, but its rules were still active',
    lacking: "opened the cluster's ports in ufw or firewalld, which blocked them",
    surplus: 'took rules that are no longer needed out of ufw or firewalld',
    flushed: 'restored the host ports, masquerading or Services of pods: something had flushed iptables',
  },
  // An operator who has blocked all changes by Drover may have removed the rules on purpose.
  isForbidden: isVetoed,
  repairsDuringOrders: true,
  onlyWhenIdle: ['surplus'],
  transientFaults: ['differs', 'flushed'],
  monitor: {
    tool: 'nft',
    args: ['monitor', 'tables'],
    isManaged: (observed) => observed !== null && observed.committed !== null,
  },
}
