import type { FirewallBackend } from '../backend.ts'
import { nftables } from './nftables.ts'

/** All firewall backends, in order of preference. */
export const BACKENDS: readonly FirewallBackend[] = [nftables]
