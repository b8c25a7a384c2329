import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { errorMessageOf, type OrderReport, OrderReportSchema } from '@drover/protocol'
import type { JournalRecord } from '../core/journal-record.ts'
import { type StepState, stepStateOf } from '../core/step-machine.ts'
import {
  type AttemptId,
  type Journal,
  type JournalAppendHook,
  journalFileName,
  openJournal,
  parseJournalName,
  readJournal,
} from './journal.ts'

/** One attempt of an order, as read from its journal. `corrupt` says why the journal can't be read. */
export type JournaledAttempt = {
  readonly id: AttemptId
  readonly records: readonly JournalRecord[]
  readonly state: StepState
  readonly corrupt: string | null
}

/** The journal directory, with one file per attempt of an order. */
export type JournalStore = {
  readonly folder: string
  readonly all: () => readonly JournaledAttempt[]
  readonly find: (id: AttemptId) => JournaledAttempt | null
  /** Appends records to an attempt's journal, creating it if needed. */
  readonly append: (id: AttemptId, records: readonly JournalRecord[]) => void
  readonly open: (id: AttemptId) => Journal
  /** Removes the oldest acknowledged journals beyond `keep`. Unacknowledged journals are never removed. */
  readonly compact: (keep: number) => void
}

const readEntry = (folder: string, id: AttemptId): JournaledAttempt => {
  try {
    const records = readJournal(`${folder}/${journalFileName(id)}`)
    return { id, records, state: stepStateOf(records), corrupt: null }
  } catch (error) {
    return {
      id,
      records: [],
      state: { at: 'empty' },
      corrupt: errorMessageOf(error),
    }
  }
}

/** A deleted directory counts as empty. The next journal recreates it. */
const listFiles = (folder: string): readonly string[] => (existsSync(folder) ? readdirSync(folder) : [])

/** Opens the journal directory (0700), creating it if needed. `hook` is for tests. */
export const openJournalStore = (folder: string, hook?: JournalAppendHook): JournalStore => {
  mkdirSync(folder, { recursive: true, mode: 0o700 })
  const ids = (): readonly AttemptId[] =>
    listFiles(folder)
      .map(parseJournalName)
      .filter((id) => id !== null)
  const append = (id: AttemptId, records: readonly JournalRecord[]): void => {
    const journal = openJournal(folder, id, hook)
    try {
      for (const record of records) journal.append(record)
    } finally {
      journal.close()
    }
  }
  return {
    folder,
    all: () => ids().map((id) => readEntry(folder, id)),
    find: (id) => (existsSync(`${folder}/${journalFileName(id)}`) ? readEntry(folder, id) : null),
    append,
    open: (id) => openJournal(folder, id, hook),
    compact: (keep) => {
      const known = ids()
      if (known.length <= keep) return
      const files = known
        .filter((id) => isAcknowledged(readEntry(folder, id).state))
        .map((id) => ({
          path: `${folder}/${journalFileName(id)}`,
          at: statSync(`${folder}/${journalFileName(id)}`).mtimeMs,
        }))
        .toSorted((a, b) => b.at - a.at)
      for (const { path } of files.slice(keep)) {
        rmSync(path)
        rmSync(path.replace(/\.jnl$/, '.said'), { force: true })
      }
    },
  }
}

const isAcknowledged = (state: StepState): boolean => state.at === 'ended' && state.acknowledged

/** The report of an attempt's result, or null if it hasn't finished. */
export const finalReportOf = ({ id, state }: Pick<JournaledAttempt, 'id' | 'state'>): OrderReport | null => {
  if (state.at !== 'ended') return null
  const { end } = state
  if (end.type === 'DONE') {
    return { ...id, state: 'done', result: end.result, recovered: end.recovered, elapsedMs: end.elapsedMs }
  }
  const message = end.message.slice(0, 2000)
  if (end.type === 'REFUSED') return { ...id, state: 'refused', code: end.code, message }
  const { code, undone, elapsedMs } = end
  return { ...id, state: 'failed', code, message, evidence: end.evidence.slice(0, 8000), undone, elapsedMs }
}

/**
 * Reads the child's latest progress report from a small, unsynced file next to the journal. Returns null if
 * there is none.
 */
export const readProgress = (folder: string, id: AttemptId): OrderReport | null => {
  try {
    const value: unknown = JSON.parse(readFileSync(progressPath(folder, id), 'utf8'))
    const read = OrderReportSchema.safeParse(value)
    return read.success ? read.data : null
  } catch {
    return null
  }
}

/** The path of the file in which the child process reports its progress. */
export const progressPath = (folder: string, id: AttemptId): string =>
  `${folder}/${journalFileName(id).replace(/\.jnl$/, '.said')}`

/** A unique string key for one attempt at a step: the order's id and the attempt number. */
export const attemptKey = (id: AttemptId): string => `${id.order}-${String(id.attempt)}`

/** When the order arrived, in ms by the host's clock, or 0 if unknown. */
export const arrivalTimeOf = ({ records: [first] }: JournaledAttempt): number =>
  first?.type === 'RECEIVED' || first?.type === 'FIRED' ? first.at : 0

/** Sorts by arrival time, which is also the order of execution. */
export const byArrival = (a: JournaledAttempt, b: JournaledAttempt): number =>
  arrivalTimeOf(a) - arrivalTimeOf(b)

/** True if the order is in the journal and has no result yet. */
export const isAttemptUnfinished = (entry: JournaledAttempt): boolean =>
  entry.corrupt === null && entry.state.at !== 'ended' && entry.state.at !== 'empty'
