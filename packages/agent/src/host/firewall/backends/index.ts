import type { FirewallBackend } from '../backend.ts'
import { nftablesBackend } from './nftables.ts'

/** All firewall backends, in order of preference. */
export const FIREWALL_BACKENDS: readonly FirewallBackend[] = [nftablesBackend]
