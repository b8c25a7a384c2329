// Decides how a coordinator that has lost a repository gets it back from the copies. The records come first,
// so that the backups are listed long before their data has arrived.
import type { Time } from '@drover/protocol'
import { type BackupAttempts, isRetryDue } from '../backups/backoff.ts'

/** What a copy has said about itself when it sent its records. */
export type CopyContents = { readonly hasRecords: boolean; readonly bytes: number }

export type FetchedCopy = {
  /** Null until it has sent all its records. */
  readonly contents: CopyContents | null
  /** Null until it has sent all its files. */
  readonly returned: number | null
  readonly failure: BackupAttempts | undefined
}

/** A host or target that may have a copy, and isn't declared lost. */
export type FetchSource = FetchedCopy & {
  /** `absent`: it has been unreachable for longer than a reconnection takes. */
  readonly reach: 'reachable' | 'expected' | 'absent'
  /** Data has arrived since its running attempt began. */
  readonly isAdvancing: boolean
}

/** After this many failures, the records of the other copies count as all. */
const MAX_AWAITED_FAILURES = 3

/** No copy is changed during a fetch, because the coordinator's repository is incomplete. */
export const fetchActionOf = (
  { contents, returned, failure }: FetchedCopy,
  now: Time,
): 'records' | 'leave' | null => {
  if (returned !== null || !isRetryDue('fetch', failure, now)) return null
  return contents === null ? 'records' : 'leave'
}

export type FetchProgress<S> = {
  readonly areRecordsKnown: boolean
  /** Every listed backup has arrived, or no copy has anything more. */
  readonly isOver: boolean
  /** A copy that the fetch waits for, if none of them is delivering. */
  readonly obstacle: S | null
}

/** `unfetched` has the snapshots of the listed backups that haven't arrived. */
export const fetchProgressOf = <S extends FetchSource>(
  sources: readonly S[],
  unfetched: ReadonlySet<string>,
): FetchProgress<S> => {
  const hasRecords = sources.some(({ contents }) => contents?.hasRecords === true)
  const isDispensable = ({ reach, failure }: S): boolean =>
    hasRecords && (reach !== 'reachable' || (failure?.failed ?? 0) >= MAX_AWAITED_FAILURES)
  const areRecordsKnown = sources.every((source) => source.contents !== null || isDispensable(source))
  const awaited = sources.filter(({ returned }) => returned === null)
  const isOver = areRecordsKnown && (unfetched.size === 0 || awaited.length === 0)
  const isStuck = ({ reach, failure, isAdvancing }: S): boolean =>
    reach === 'absent' || (failure !== undefined && !isAdvancing)
  const first = awaited.find(({ reach }) => reach === 'reachable') ?? awaited[0] ?? null
  return { areRecordsKnown, isOver, obstacle: !isOver && awaited.every(isStuck) ? first : null }
}
