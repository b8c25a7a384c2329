import {
  closeSync,
  constants,
  fdatasyncSync,
  fsyncSync,
  ftruncateSync,
  mkdirSync,
  openSync,
  readFileSync,
  writeSync,
} from 'node:fs'
import { DroverError, errorMessageOf, type OrderId, OrderIdSchema } from '@drover/protocol'
import { fsyncFolderSync } from '@drover/protocol/node'
import type { JournalRecord } from '../core/journal-record.ts'
import { encodeRecord, decodeRecords } from './journal-encoding.ts'

/** Called before a record is written and after it is durable. Tests use it to simulate power cuts. */
export type JournalAppendHook = (when: 'before' | 'after', record: JournalRecord) => void

/**
 * The write-ahead log of one attempt at a step on this host. Each record is on disk before the next action
 * starts.
 */
export type Journal = {
  readonly path: string
  readonly records: () => readonly JournalRecord[]
  /** Writes one record and returns when it is on disk. Throws DroverError step.journal. */
  readonly append: (record: JournalRecord) => void
  readonly close: () => void
}

/** Identifies one attempt at a step: the id of its order and the attempt number. */
export type AttemptId = { readonly order: OrderId; readonly attempt: number }

/** Name of an attempt's journal file. */
export const journalFileName = (id: AttemptId): string => `${id.order}-${String(id.attempt)}.jnl`

/** Parses a journal file name into its attempt. Returns null for any other file. */
export const parseJournalName = (name: string): AttemptId | null => {
  const [, order = '', attempt = ''] = /^(.+)-([1-9]\d{0,8})\.jnl$/.exec(name) ?? []
  const id = OrderIdSchema.safeParse(order)
  return id.success ? { order: id.data, attempt: Number(attempt) } : null
}

const journalError = (path: string, what: string, cause?: unknown): DroverError =>
  new DroverError('step.journal', `${path}: ${what}`, cause === undefined ? {} : { cause })

const withJournalError = <T>(path: string, what: string, run: () => T): T => {
  try {
    return run()
  } catch (error) {
    if (error instanceof DroverError) throw error
    throw journalError(path, `${what}: ${errorMessageOf(error)}`, error)
  }
}

/**
 * Reads a journal without opening it for writing, ignoring a torn write at the end. Throws step.journal if it
 * is corrupt.
 */
export const readJournal = (path: string): readonly JournalRecord[] => {
  const read = decodeRecords(withJournalError(path, "can't be read", () => readFileSync(path)))
  if (read.corrupt !== null) throw journalError(path, read.corrupt)
  return read.records
}

/**
 * Opens or creates an attempt's journal and truncates a torn write at the end. A corrupt journal is rejected
 * and left unchanged.
 */
export const openJournal = (
  folder: string,
  id: AttemptId,
  hook: JournalAppendHook = () => undefined,
): Journal => {
  const path = `${folder}/${journalFileName(id)}`
  return withJournalError(path, "can't be opened", () => {
    mkdirSync(folder, { recursive: true, mode: 0o700 })
    const fd = openSync(path, constants.O_RDWR | constants.O_CREAT | constants.O_NOFOLLOW, 0o600)
    try {
      const read = decodeRecords(readFileSync(fd))
      if (read.corrupt !== null) throw journalError(path, read.corrupt)
      ftruncateSync(fd, read.end)
      fsyncSync(fd)
      fsyncFolderSync(folder)
      return appendTo({ path, fd, hook, end: read.end, records: [...read.records] })
    } catch (error) {
      closeSync(fd) // The descriptor is closed first so that it doesn't leak: opening is retried for as long as the disk is full.
      throw error
    }
  })
}

type OpenJournalFile = {
  readonly path: string
  readonly fd: number
  readonly hook: JournalAppendHook
  end: number
  readonly records: JournalRecord[]
}

const appendTo = (open: OpenJournalFile): Journal => ({
  path: open.path,
  records: () => open.records,
  append: (record) => {
    open.hook('before', record)
    withJournalError(open.path, "can't be written", () => {
      const bytes = encodeRecord(record)
      for (let done = 0; done < bytes.length;)
        done += writeSync(open.fd, bytes, done, bytes.length - done, open.end + done)
      fdatasyncSync(open.fd)
      open.end += bytes.length
    })
    open.records.push(record)
    open.hook('after', record)
  },
  close: () => closeSync(open.fd),
})
