import type { FirewallMembers, Ruleset } from '@drover/protocol'
import type { FirewallState } from '../../core/firewall/state.ts'
import type { BaseHostReader, BaseHostWriter } from '../subsystems.ts'

/** Firewall rules to try out, and how long they apply before they are rolled back unless committed. */
export type FirewallTrialRequest = { readonly ruleset: Ruleset; readonly windowMs: number }

/**
 * An implementation that applies a firewall ruleset on a host. Each method takes the full desired state and
 * is idempotent.
 */
export type FirewallBackend = {
  /**
   * The backend's name, which is reported to the coordinator as is. The coordinator doesn't need to recognize
   * it.
   */
  readonly name: string
  /** Returns true if the host has the tools that this backend needs. */
  readonly isAvailable: (host: BaseHostReader) => Promise<boolean>
  /** Reads the rules currently in effect from the kernel. */
  readonly read: (host: BaseHostReader) => Promise<FirewallState>
  /** Reads the ruleset saved for the next boot, or returns null. */
  readonly readSaved: (host: BaseHostReader) => Promise<Ruleset | null>
  /** Starts both rollback timers (systemd's and the kernel's), then applies the rules on trial. */
  readonly stage: (host: BaseHostWriter, wanted: FirewallTrialRequest) => Promise<void>
  /** Makes the rules on trial, or the active rules, permanent: first on disk and then in the kernel. */
  readonly commit: (host: BaseHostWriter, ruleset: Ruleset) => Promise<void>
  /** Updates the cluster member addresses in the active rules, first on disk and then in the kernel. */
  readonly setMembers: (host: BaseHostWriter, members: FirewallMembers) => Promise<void>
  /**
   * Loads the saved rules, or removes all rules if none are saved. Rules on trial are discarded, but their
   * rollback timer keeps running.
   */
  readonly restore: (host: BaseHostWriter) => Promise<void>
  /** Removes all of Drover's rules and files, and returns what was removed. */
  readonly remove: (host: BaseHostWriter) => Promise<readonly string[]>
}
