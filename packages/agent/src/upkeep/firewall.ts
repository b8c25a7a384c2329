import { type Digests, digestsOf, DROVER, type Ruleset } from '@drover/protocol'
import { type FirewallState, rulesetsIn } from '../core/firewall/state.ts'
import { createReadFirewall, type FirewallSeen } from '../facts/read-firewall.ts'
import type { HostReader, HostWriter } from '../host/host.ts'
import { absolutePath } from '../host/path.ts'
import { mapAgain, readUnmapped } from './host-ports.ts'
import type { Upkeep } from './upkeep.ts'

/**
 * The active rules, the committed rules, and any fault outside Drover's table. Null if the host has no
 * firewall backend.
 */
type Seen = (FirewallSeen & { readonly kept: Digests | null; readonly beside: Beside | null }) | null

type OfTable = 'gone' | 'differs' | 'expired'
/** A fault in ufw or firewalld, or in k3s's own rules. */
type Beside = 'lacking' | 'surplus' | 'unmapped'
type Fault = OfTable | Beside

/** An operator who vetoes all steps may have removed the rules on purpose. */
const VETO = absolutePath(DROVER.veto)

/** Caches the digests of committed rules, which are checked every few seconds and rarely change. */
const KNOWN = new WeakMap<Ruleset, Digests>()

const keptDigests = (kept: Ruleset): Digests => {
  const digests = KNOWN.get(kept) ?? digestsOf(kept)
  KNOWN.set(kept, digests)
  return digests
}

const lookBeside = async (host: HostReader, rulesets: readonly Ruleset[]): Promise<Beside | null> => {
  const differs = await host.firewall.compare(rulesets)
  if (differs === 'lacking' || rulesets.length === 0) return differs
  return (await readUnmapped(host)).length > 0 ? 'unmapped' : differs
}

const look = async (host: HostReader): Promise<Seen> => {
  const backend = await host.firewall.backend()
  if (backend === null) return null
  const [kept, state] = [await host.firewall.kept(), await host.firewall.state()]
  const beside = await lookBeside(host, rulesetsIn(state, kept))
  return { backend, kept: kept === null ? null : keptDigests(kept), state, beside }
}

const mend = async (host: HostWriter, fault: Fault): Promise<void> => {
  if (fault === 'lacking') return host.firewall.open()
  if (fault === 'surplus') return host.firewall.align()
  return fault === 'unmapped' ? mapAgain(host, await readUnmapped(host)) : host.firewall.restore()
}

const isSame = (a: Digests, b: Digests): boolean => a.rules === b.rules && a.members === b.members

/** Compares the active rules with the committed ones. Staged rules are left to their own rollback timers. */
export const judge = (state: FirewallState, kept: Digests | null): OfTable | null => {
  if (kept !== null && state.active === null && state.staged === null)
    return state.expired ? 'expired' : 'gone'
  if (state.staged !== null) return null
  if (state.expired) return 'expired'
  if (kept === null || state.active === null) return null
  return isSame(state.active.digests, kept) ? null : 'differs'
}

/** Restores the rules committed by firewall.commit if something else flushes or changes them. */
export const firewall: Upkeep<'firewall', Seen, Fault> = {
  name: 'the firewall',
  fact: 'firewall',
  tell: (host, { look: see, repairs }) =>
    createReadFirewall({ host, repairs, monotonic: () => performance.now(), see }),
  look,
  judge: (seen) => (seen === null ? null : (judge(seen.state, seen.kept) ?? seen.beside)),
  mend,
  said: {
    gone: 'restored the firewall rules: their table was gone',
    differs: 'restored the firewall rules: something had changed them',
    expired: 'restored the firewall rules: a test had ended, and its rules were still in force',
    lacking: "opened the cluster's ports in ufw or firewalld, which kept them out",
    surplus: 'took rules that are no longer needed out of ufw or firewalld',
    unmapped: 'restored the host ports of pods: something had flushed iptables',
  },
  isForbidden: (host) => host.files.has(VETO),
  besideOrders: true,
  onlyAtRest: ['surplus'],
  mayPass: ['differs', 'unmapped'],
  follow: {
    tool: 'nft',
    args: ['monitor', 'tables'],
    isKept: (seen) => seen !== null && seen.kept !== null,
  },
}
