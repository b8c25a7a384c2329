import type { Live, LiveCluster, LiveHost } from '../resources/live.ts'
import type { Said } from '../said.ts'

/** The shape beside a sentence. */
export type Mark = 'well' | 'work' | 'wait' | 'next' | 'done' | 'ask' | 'lost' | 'silent'

/** What can be going on, the most serious first. */
export const CONCERNS = [
  'no-writes',
  'all-silent',
  'no-restore-point',
  'asks',
  'no-spare',
  'silent',
  'failed',
  'plan',
  'run',
  'finding',
  'pending-host',
  'reconnecting',
  'well',
] as const

/** One thing that is going on, in words. */
export type Answer = {
  readonly kind: (typeof CONCERNS)[number]
  readonly mark: Mark
  readonly cluster: string | null
  /** What it is of: hosts by name, a plan, a run, a kind of finding. */
  readonly about: readonly string[]
  readonly sentence: string
  /** Why, what it means, what to do. */
  readonly lines: readonly string[]
  /** Where on the web page it goes on. */
  readonly to: { readonly path: string; readonly text: string } | null
}

/** A cluster with its hosts at a moment; `clock` writes a time for whoever reads. */
export type Sight = {
  readonly live: Live
  readonly cluster: LiveCluster
  readonly hosts: readonly LiveHost[]
  readonly silent: readonly LiveHost[]
  readonly now: number
  readonly clock: (at: number) => string
  /** What to do about a finding. */
  readonly remedy: (said: Said) => string | null
  /** For how many ms silence is news. */
  readonly newsMs: number
}

/** What one kind of concern finds in a cluster. */
export type Concern = (sight: Sight) => readonly Omit<Answer, 'cluster'>[]

/** How many more servers a cluster can lose; below 0 it accepts no writes. */
export const spareOf = ({ votes }: Pick<LiveCluster, 'votes'>): number => votes.up - votes.needed

/** `can lose 1`, or `can't lose any`. */
export const canLose = (spare: number): string => (spare > 0 ? `can lose ${String(spare)}` : "can't lose any")
