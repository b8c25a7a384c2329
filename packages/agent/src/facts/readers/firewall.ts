import { createFirewallFactReader } from '../read-firewall.ts'
import type { FactReader } from './reader.ts'

/**
 * Reads the firewall state once. The long-running agent service uses another reader, which also counts how
 * often it repaired the rules.
 */
export const readFirewall: FactReader<'firewall'> = (host) =>
  createFirewallFactReader({ host, repairs: () => 0, monotonic: () => 0 })()
