import type { FrontEndName } from '@drover/protocol'
import type { Pass } from '../../core/firewall/passes.ts'
import type { PartsReader, PartsWriter } from '../parts.ts'

/** How a front end differs from what is wanted of it, in rules of its own kind. */
export type Difference = { readonly lacking: readonly string[]; readonly surplus: readonly string[] }

/** A firewall that the host came with. Drover's rules in it are marked as such; no other is ever touched. */
export type FrontEnd = {
  readonly name: FrontEndName
  /** Why it counts as on; null where it is off. Starts no program where it isn't installed. */
  readonly whyOn: (host: PartsReader) => Promise<string | null>
  /** What shows that a table of nftables, or the output of iptables-save, is its work. */
  readonly mark: RegExp
  /** Starts no program. */
  readonly compare: (host: PartsReader, wanted: readonly Pass[]) => Promise<Difference>
  /** Both while it is on: at once and for the next boot. They may be repeated. */
  readonly add: (host: PartsWriter, rules: readonly string[]) => Promise<void>
  readonly remove: (host: PartsWriter, rules: readonly string[]) => Promise<void>
  /** Takes away what is left of Drover's in it, whether it is on or off. */
  readonly forget: (host: PartsWriter) => Promise<void>
  /** At once and for the next boot. */
  readonly turn: (host: PartsWriter, to: 'on' | 'off') => Promise<void>
}

/** What one list has and the other hasn't. */
export const without = (some: readonly string[], others: readonly string[]): readonly string[] => {
  const there = new Set(others)
  return [...new Set(some)].filter((one) => !there.has(one))
}
