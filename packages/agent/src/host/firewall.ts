import { type DistroFirewall, DroverError, type FirewallMembers, type Ruleset } from '@drover/protocol'
import { effectiveRulesets, type FirewallState } from '../core/firewall/state.ts'
import type { FirewallBackend, FirewallTrialRequest } from './firewall/backend.ts'
import { disarmRollbackTimer } from './firewall/rollback-timer.ts'
import {
  allowInFrontEnds,
  cleanUpFrontEnds,
  compareFrontEnds,
  type OnProgress,
  readReplacedFrontEnd,
  setFrontEndState,
  syncFrontEnds,
} from './firewall/sync-front-ends.ts'
import { detectOtherFirewall, type OtherFirewallInfo } from './firewall/detect-other-firewall.ts'
import type { BaseHostReader, BaseHostWriter } from './subsystems.ts'
import { nftablesBackend } from './firewall/nftables.ts'

/** All firewall backends, in order of preference. */
export const FIREWALL_BACKENDS: readonly FirewallBackend[] = [nftablesBackend]

/** Read-only access to Drover's firewall rules on this host, independent of the backend. */
export type FirewallReader = {
  /** Returns the name of the firewall backend, or null if the host has none. */
  readonly backend: () => Promise<string | null>
  /** Returns the rules currently in effect. Throws DroverError firewall.backend if there is no backend. */
  readonly state: () => Promise<FirewallState>
  /** Returns the ruleset saved for the next boot, or null. */
  readonly saved: () => Promise<Ruleset | null>
  /**
   * Detects another firewall that filters inbound traffic, or returns null. Runs several programs and takes
   * about 50 ms.
   */
  readonly inCharge: () => Promise<OtherFirewallInfo | null>
  /** Returns the host's own firewall (ufw or firewalld) that Drover disabled, or null. */
  readonly replaced: () => Promise<DistroFirewall | null>
  /**
   * Compares ufw's or firewalld's rules with these rulesets. Returns `lacking` if it blocks traffic that they
   * allow, or `surplus` if it has Drover rules that are no longer needed.
   */
  readonly compare: (rulesets: readonly Ruleset[]) => Promise<'lacking' | 'surplus' | null>
}

/**
 * Read and write access to Drover's firewall rules. Throws DroverError firewall.backend if there is no
 * backend.
 */
export type FirewallWriter = FirewallReader & {
  /** Applies rules for a trial period. The host rolls them back automatically unless they are committed. */
  readonly stage: (wanted: FirewallTrialRequest, onProgress?: OnProgress) => Promise<void>
  /** Makes the rules on trial, or the active rules, permanent: first on disk and then in the kernel. */
  readonly commit: (ruleset: Ruleset, onProgress?: OnProgress) => Promise<void>
  /** Updates the cluster member addresses in the active rules, first on disk and then in the kernel. */
  readonly setMembers: (members: FirewallMembers, onProgress?: OnProgress) => Promise<void>
  /**
   * Loads the saved rules, or removes all rules if none are saved. Rules on trial are discarded, but their
   * rollback timer keeps running.
   */
  readonly restore: () => Promise<void>
  /** Stops the trial's rollback timer, if there is one. */
  readonly disarm: () => Promise<void>
  /**
   * Adds rules to ufw or firewalld that allow the same traffic as Drover's active rules and those on trial.
   * Removes none.
   */
  readonly open: () => Promise<void>
  /** Like `open`, but also removes the rules that Drover added to ufw or firewalld and no longer needs. */
  readonly align: (onProgress?: OnProgress) => Promise<void>
  /** Enables or disables ufw or firewalld. */
  readonly turn: (name: DistroFirewall, to: 'on' | 'off') => Promise<void>
  /**
   * Removes all of Drover's firewall setup, and re-enables ufw or firewalld if Drover disabled it. Returns
   * what was removed.
   */
  readonly remove: () => Promise<readonly string[]>
}

/** Returns the first firewall backend that the host supports, or null. */
const findBackend = async (host: BaseHostReader): Promise<FirewallBackend | null> => {
  for (const backend of FIREWALL_BACKENDS) if (await backend.isAvailable(host)) return backend
  return null
}

const requireBackend = async (host: BaseHostReader): Promise<FirewallBackend> => {
  const found = await findBackend(host)
  if (found === null) throw new DroverError('firewall.backend', "nft isn't installed")
  return found
}

const currentRulesets = async (host: BaseHostReader): Promise<readonly Ruleset[]> => {
  const backend = await requireBackend(host)
  return effectiveRulesets(await backend.read(host), await backend.readSaved(host))
}

const remove = async (host: BaseHostWriter): Promise<readonly string[]> => {
  const replaced = await readReplacedFrontEnd(host)
  if (replaced !== null) await setFrontEndState(host, replaced, 'on')
  const removed = await (await requireBackend(host)).remove(host)
  await cleanUpFrontEnds(host)
  return removed
}

/**
 * Builds a host's firewall API on top of its files, systemd units and programs. Each change first allows the
 * new traffic in ufw or firewalld, then updates Drover's rules, and only then removes unneeded ufw or
 * firewalld rules.
 */
export const createHostFirewall = (host: BaseHostWriter): FirewallWriter => {
  const align = async (onProgress?: OnProgress): Promise<void> =>
    syncFrontEnds(host, await currentRulesets(host), onProgress)
  return {
    backend: async () => (await findBackend(host))?.name ?? null,
    state: async () => (await requireBackend(host)).read(host),
    saved: async () => (await findBackend(host))?.readSaved(host) ?? null,
    inCharge: () => detectOtherFirewall(host),
    replaced: () => readReplacedFrontEnd(host),
    compare: async (rulesets) => {
      const all = await compareFrontEnds(host, rulesets)
      return (['lacking', 'surplus'] as const).find((how) => all.some((one) => one[how].length > 0)) ?? null
    },
    stage: async (wanted, onProgress) => {
      await allowInFrontEnds(host, [wanted.ruleset], onProgress)
      await (await requireBackend(host)).stage(host, wanted)
    },
    commit: async (ruleset, onProgress) => {
      await (await requireBackend(host)).commit(host, ruleset)
      await align(onProgress)
    },
    setMembers: async (members, onProgress) => {
      await allowInFrontEnds(
        host,
        (await currentRulesets(host)).map((ruleset) => ({ ...ruleset, ...members })),
        onProgress,
      )
      await (await requireBackend(host)).setMembers(host, members)
      await align(onProgress)
    },
    restore: async () => (await requireBackend(host)).restore(host),
    disarm: () => disarmRollbackTimer(host),
    open: async () => allowInFrontEnds(host, await currentRulesets(host)),
    align,
    turn: (name, to) => setFrontEndState(host, name, to),
    remove: () => remove(host),
  }
}
