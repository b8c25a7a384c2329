import type { Overview, ClusterOverview, HostOverview } from '../resources/overview.ts'
import type { Message } from '../message.ts'
import { pluralize } from '../messages/format-text.ts'

/** The status icon shown next to a summary. */
export type StatusIconKind = 'well' | 'work' | 'wait' | 'next' | 'done' | 'ask' | 'lost' | 'silent'

/** The kinds of status summary, most serious first. */
export const SUMMARY_KINDS = [
  'no-writes',
  'all-silent',
  'no-spare',
  'silent',
  'failed',
  'no-restore-point',
  'asks',
  'application',
  'plan',
  'run',
  'finding',
  'pending-host',
  'reconnecting',
  'well',
] as const

/** A human-readable summary of one problem or activity. */
export type Summary = {
  readonly kind: (typeof SUMMARY_KINDS)[number]
  readonly mark: StatusIconKind
  readonly cluster: string | null
  /** The summary's subjects: host names, a plan, a run, or a finding code. */
  readonly about: readonly string[]
  readonly sentence: string
  /** Detail lines that give the cause, the impact and the next step. */
  readonly lines: readonly string[]
  /** The one of `lines` that says what to do. */
  readonly next?: string
  /** The command of the remedy that `sentence` ends with. */
  readonly command?: string
  /** A link to the relevant screen of the web page. */
  readonly to: { readonly path: string; readonly text: string } | null
  /** Set if an operator has muted its alert. */
  readonly isMuted?: true
}

/**
 * The input of a cluster status check: one cluster and its hosts at a point in time. `clock` formats times
 * for the reader.
 */
export type StatusCheckContext = {
  readonly live: Overview
  readonly cluster: ClusterOverview
  readonly hosts: readonly HostOverview[]
  readonly silent: readonly HostOverview[]
  readonly now: number
  readonly clock: (at: number) => string
  /** Looks up the remedy for a finding. */
  readonly remedy: (message: Message) => string | null
}

/** Checks a cluster for one kind of problem or activity, and returns summaries of what it finds. */
export type ClusterStatusCheck = (context: StatusCheckContext) => readonly Omit<Summary, 'cluster'>[]

/** Returns how many more servers a cluster can lose. A negative value means that it has lost quorum. */
export const clusterFaultTolerance = ({ votes }: Pick<ClusterOverview, 'votes'>): number =>
  votes.up - votes.needed

/** Formats a fault tolerance as `tolerates 1 failure` or `no redundancy`. */
export const formatFaultTolerance = (spare: number): string =>
  spare > 0 ? `tolerates ${pluralize(spare, 'failure')}` : 'no redundancy'

/** Formats a server count with its fault tolerance: `3 servers (tolerates 1 failure)`. */
export const formatServerCount = (servers: number, spare: number): string =>
  `${pluralize(servers, 'server')} (${formatFaultTolerance(spare)})`
