import { DroverError, type FrontEndName, type Members, type Ruleset } from '@drover/protocol'
import { type FirewallState, rulesetsIn } from '../core/firewall/state.ts'
import type { FirewallBackend, Staging } from './firewall/backend.ts'
import { BACKENDS } from './firewall/backends/index.ts'
import { disarm } from './firewall/dead-man.ts'
import {
  alignFrontEnds,
  compareFrontEnds,
  forgetFrontEnds,
  openFrontEnds,
  readReplaced,
  turnFrontEnd,
} from './firewall/merge.ts'
import { type InCharge, readInCharge } from './firewall/read-in-charge.ts'
import type { PartsReader, PartsWriter } from './parts.ts'

/** Read-only access to Drover's firewall rules on this host, independent of the backend. */
export type FirewallReader = {
  /** Returns the name of the firewall backend, or null if the host has none. */
  readonly backend: () => Promise<string | null>
  /** Returns the rules currently in effect. Throws DroverError firewall.backend if there is no backend. */
  readonly state: () => Promise<FirewallState>
  /** Returns the ruleset saved for the next boot, or null. */
  readonly kept: () => Promise<Ruleset | null>
  /**
   * Detects another firewall that filters inbound traffic, or returns null. Runs several programs and takes
   * about 50 ms.
   */
  readonly inCharge: () => Promise<InCharge | null>
  /** Returns the front end (ufw or firewalld) that Drover disabled, or null. */
  readonly replaced: () => Promise<FrontEndName | null>
  /**
   * Returns `lacking` if a front end blocks traffic that these rules allow, or `surplus` if it has Drover
   * rules that are no longer needed.
   */
  readonly compare: (rulesets: readonly Ruleset[]) => Promise<'lacking' | 'surplus' | null>
}

/**
 * Read and write access to Drover's firewall rules. Throws DroverError firewall.backend if there is no
 * backend.
 */
export type FirewallWriter = FirewallReader & {
  /** Applies rules for a trial period. The host rolls them back automatically unless they are committed. */
  readonly stage: (wanted: Staging) => Promise<void>
  /** Makes the staged or active rules permanent, first on disk and then in the kernel. */
  readonly commit: (ruleset: Ruleset) => Promise<void>
  /** Updates the member addresses of the active rules, on disk first. */
  readonly setMembers: (members: Members) => Promise<void>
  /**
   * Loads the saved rules, or removes all rules if none are saved. This ends a trial but leaves its rollback
   * timer running.
   */
  readonly restore: () => Promise<void>
  /** Stops the trial's rollback timer, if there is one. */
  readonly disarm: () => Promise<void>
  /** Adds front end rules that allow the active and staged traffic, without removing any. */
  readonly open: () => Promise<void>
  /** Like `open`, but also removes Drover's front end rules that are no longer needed. */
  readonly align: () => Promise<void>
  /** Enables or disables a front end. */
  readonly turn: (name: FrontEndName, to: 'on' | 'off') => Promise<void>
  /**
   * Removes all of Drover's firewall setup and re-enables the front end that it replaced. Returns what was
   * removed.
   */
  readonly remove: () => Promise<readonly string[]>
}

/** Returns the first firewall backend that the host supports, or null. */
const backendOn = async (host: PartsReader): Promise<FirewallBackend | null> => {
  for (const backend of BACKENDS) if (await backend.isThere(host)) return backend
  return null
}

const needed = async (host: PartsReader): Promise<FirewallBackend> => {
  const found = await backendOn(host)
  if (found === null) throw new DroverError('firewall.backend', "nft isn't installed")
  return found
}

const inForce = async (host: PartsReader): Promise<readonly Ruleset[]> => {
  const backend = await needed(host)
  return rulesetsIn(await backend.read(host), await backend.readKept(host))
}

const remove = async (host: PartsWriter): Promise<readonly string[]> => {
  const replaced = await readReplaced(host)
  if (replaced !== null) await turnFrontEnd(host, replaced, 'on')
  const removed = await (await needed(host)).remove(host)
  await forgetFrontEnds(host)
  return removed
}

/**
 * Builds a host's firewall on top of its other subsystems. Front ends are opened before the rules that need
 * them are applied, and closed afterwards.
 */
export const firewallOf = (parts: PartsWriter): FirewallWriter => {
  const align = async (): Promise<void> => alignFrontEnds(parts, await inForce(parts))
  return {
    backend: async () => (await backendOn(parts))?.name ?? null,
    state: async () => (await needed(parts)).read(parts),
    kept: async () => (await backendOn(parts))?.readKept(parts) ?? null,
    inCharge: () => readInCharge(parts),
    replaced: () => readReplaced(parts),
    compare: async (rulesets) => {
      const all = await compareFrontEnds(parts, rulesets)
      return (['lacking', 'surplus'] as const).find((how) => all.some((one) => one[how].length > 0)) ?? null
    },
    stage: async (wanted) => {
      await openFrontEnds(parts, [wanted.ruleset])
      await (await needed(parts)).stage(parts, wanted)
    },
    commit: async (ruleset) => {
      await (await needed(parts)).commit(parts, ruleset)
      await align()
    },
    setMembers: async (members) => {
      await openFrontEnds(
        parts,
        (await inForce(parts)).map((ruleset) => ({ ...ruleset, ...members })),
      )
      await (await needed(parts)).setMembers(parts, members)
      await align()
    },
    restore: async () => (await needed(parts)).restore(parts),
    disarm: () => disarm(parts),
    open: async () => openFrontEnds(parts, await inForce(parts)),
    align,
    turn: (name, to) => turnFrontEnd(parts, name, to),
    remove: () => remove(parts),
  }
}
