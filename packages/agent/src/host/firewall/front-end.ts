import type { FrontEndName } from '@drover/protocol'
import type { Pass } from '../../core/firewall/passes.ts'
import type { PartsReader, PartsWriter } from '../parts.ts'

/** The rules that a firewall front end is missing or no longer needs, in its own syntax. */
export type Difference = { readonly lacking: readonly string[]; readonly surplus: readonly string[] }

/**
 * A firewall that the host already has, such as ufw or firewalld. Drover marks its own rules in it and never
 * touches others.
 */
export type FrontEnd = {
  readonly name: FrontEndName
  /**
   * Returns the evidence that the front end is enabled, or null if it is off. Runs no program if it isn't
   * installed.
   */
  readonly whyOn: (host: PartsReader) => Promise<string | null>
  /** Matches an nftables table or iptables-save output that belongs to this front end. */
  readonly mark: RegExp
  /** Compares the front end's rules with the wanted ones, without running a program. */
  readonly compare: (host: PartsReader, wanted: readonly Pass[]) => Promise<Difference>
  /**
   * `add` and `remove` need the front end to be enabled. They are idempotent, apply immediately and persist
   * across reboots.
   */
  readonly add: (host: PartsWriter, rules: readonly string[]) => Promise<void>
  readonly remove: (host: PartsWriter, rules: readonly string[]) => Promise<void>
  /** Removes whatever Drover left in the front end, whether or not it is enabled. */
  readonly forget: (host: PartsWriter) => Promise<void>
  /** Enables or disables the front end, immediately and for future boots. */
  readonly turn: (host: PartsWriter, to: 'on' | 'off') => Promise<void>
}

/** Returns the distinct items of the first list that aren't in the second. */
export const without = (some: readonly string[], others: readonly string[]): readonly string[] => {
  const there = new Set(others)
  return [...new Set(some)].filter((one) => !there.has(one))
}
