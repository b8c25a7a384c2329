import type { DistroFirewall } from '@drover/protocol'
import type { FirewallAllowance } from '../../core/firewall/allowances.ts'
import type { BaseHostReader, BaseHostWriter } from '../subsystems.ts'

/** The rules that a firewall front end is missing or no longer needs, in its own syntax. */
export type FrontEndDiff = { readonly lacking: readonly string[]; readonly surplus: readonly string[] }

/**
 * A firewall that the host already has, such as ufw or firewalld. Drover marks its own rules in it and never
 * touches others.
 */
export type FirewallFrontEnd = {
  readonly name: DistroFirewall | 'iptables'
  /**
   * Returns a phrase that shows the firewall is enabled, such as "its service is active", or null if it is
   * off. Runs no program if the firewall isn't installed.
   */
  readonly enabledEvidence: (host: BaseHostReader) => Promise<string | null>
  /** Matches an nftables table or iptables-save output that belongs to this front end. */
  readonly rulePattern: RegExp
  /** Reads the lines that decide which inbound connections the front end admits. */
  readonly readInboundRules: (host: BaseHostReader) => Promise<readonly string[]>
  /** Compares the front end's rules with the wanted ones, without running a program. */
  readonly compare: (host: BaseHostReader, wanted: readonly FirewallAllowance[]) => Promise<FrontEndDiff>
  /**
   * `add` and `remove` need the front end to be enabled. They are idempotent, apply immediately and persist
   * across reboots.
   */
  readonly add: (host: BaseHostWriter, rules: readonly string[]) => Promise<void>
  readonly remove: (host: BaseHostWriter, rules: readonly string[]) => Promise<void>
  /** Removes whatever Drover left in the front end, whether or not it is enabled. */
  readonly cleanUp: (host: BaseHostWriter) => Promise<void>
}

/** A front end that Drover's firewall can replace. */
export type ReplaceableFrontEnd = FirewallFrontEnd & {
  /** Enables or disables the front end, immediately and for future boots. */
  readonly turn: (host: BaseHostWriter, to: 'on' | 'off') => Promise<void>
}

/** Returns the distinct items of the first list that aren't in the second. */
export const listDifference = (some: readonly string[], others: readonly string[]): readonly string[] => {
  const excluded = new Set(others)
  return [...new Set(some)].filter((one) => !excluded.has(one))
}
