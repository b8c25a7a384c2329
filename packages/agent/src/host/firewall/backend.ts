import type { Members, Ruleset } from '@drover/protocol'
import type { FirewallState } from '../../core/firewall/state.ts'
import type { PartsReader, PartsWriter } from '../parts.ts'

/** A ruleset to put on trial, and how long it applies without a commit. */
export type Staging = { readonly ruleset: Ruleset; readonly windowMs: number }

/**
 * An implementation that applies a firewall ruleset on a host. Each method takes the full desired state and
 * is idempotent.
 */
export type FirewallBackend = {
  /** Reported verbatim. The coordinator doesn't need to recognize it. */
  readonly name: string
  /** Returns true if the host has the tools that this backend needs. */
  readonly isThere: (host: PartsReader) => Promise<boolean>
  /** Reads the rules currently in effect from the kernel. */
  readonly read: (host: PartsReader) => Promise<FirewallState>
  /** Reads the ruleset saved for the next boot, or returns null. */
  readonly readKept: (host: PartsReader) => Promise<Ruleset | null>
  /** Arms both rollback timers (systemd's and the kernel's), then applies the rules. */
  readonly stage: (host: PartsWriter, wanted: Staging) => Promise<void>
  /** Makes the staged or active rules permanent, first on disk and then in the kernel. */
  readonly commit: (host: PartsWriter, ruleset: Ruleset) => Promise<void>
  /** Updates the member addresses of the active rules, on disk first. */
  readonly setMembers: (host: PartsWriter, members: Members) => Promise<void>
  /**
   * Loads the saved rules, or removes all rules if none are saved. This ends a trial but leaves its rollback
   * timer running.
   */
  readonly restore: (host: PartsWriter) => Promise<void>
  /** Removes all of Drover's rules and files, and returns what was removed. */
  readonly remove: (host: PartsWriter) => Promise<readonly string[]>
}
