import { createReadFirewall } from '../read-firewall.ts'
import type { FactReader } from './reader.ts'

/** Reads the firewall state once. The resident agent uses its own reader, which also counts rule repairs. */
export const readFirewall: FactReader<'firewall'> = (host) =>
  createReadFirewall({ host, repairs: () => 0, monotonic: () => 0 })()
