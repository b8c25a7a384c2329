import { closeSync, fsyncSync, mkdirSync, openSync, readFileSync, writeSync } from 'node:fs'
import { dirname } from 'node:path'

/** An event that the fake k3s records for tests to inspect. Each is fsynced before the process continues. */
export type LedgerEvent =
  | { readonly event: 'initialised'; readonly caHash: string; readonly datastore: 'sqlite' | 'etcd' }
  /**
   * etcd membership events, by member name. `reset` means that a cluster reset left this member as the only
   * one.
   */
  | { readonly event: 'member-added' | 'promoted' | 'member-removed' | 'reset'; readonly name: string }
  | { readonly event: 'start'; readonly role: 'server' | 'agent'; readonly pid: number }
  | { readonly event: 'ready'; readonly role: 'server' | 'agent' }
  | { readonly event: 'stop'; readonly role: 'server' | 'agent' }
  /** A start found that the data of an earlier start is gone. */
  | { readonly event: 'wiped'; readonly role: 'server' | 'agent' }
  | { readonly event: 'registered'; readonly node: string }
  | { readonly event: 'died'; readonly point: string }

/** One line of the fake k3s's event log: an event with its time (ISO 8601, UTC) and node. */
export type LedgerLine = LedgerEvent & { readonly at: string; readonly node: string }

/** The path of the fake k3s's event log on a host. Uninstalling k3s doesn't remove it. */
export const LEDGER_FILE = '/var/lib/k3s-double/ledger.jsonl'

const EVENTS: ReadonlySet<string> = new Set([
  'initialised',
  'start',
  'ready',
  'stop',
  'wiped',
  'registered',
  'died',
  'member-added',
  'promoted',
  'member-removed',
  'reset',
])

const isLine = (value: unknown): value is LedgerLine =>
  typeof value === 'object' &&
  value !== null &&
  'event' in value &&
  typeof value.event === 'string' &&
  EVENTS.has(value.event) &&
  'at' in value

/**
 * Parses a ledger. Ignores a last line that a power cut left incomplete, and throws on any other invalid
 * line.
 */
export function parseLedger(text: string): LedgerLine[] {
  const completeLines = text.slice(0, text.lastIndexOf('\n') + 1)
  return completeLines
    .split('\n')
    .filter((line) => line !== '')
    .map((line, index) => {
      const value: unknown = JSON.parse(line)
      if (!isLine(value)) throw new Error(`ledger line ${index + 1} is not an event: ${line}`)
      return value
    })
}

/** Reads a ledger file. A missing file counts as an empty ledger. */
export function readLedger(file: string): LedgerLine[] {
  try {
    return parseLedger(readFileSync(file, 'utf8'))
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return []
    throw error
  }
}

/** Appends one line, then fsyncs the file and its directory. */
export function appendLedger(file: string, line: LedgerLine): void {
  mkdirSync(dirname(file), { recursive: true })
  const handle = openSync(file, 'a', 0o600)
  try {
    writeSync(handle, `${JSON.stringify(line)}\n`)
    fsyncSync(handle)
  } finally {
    closeSync(handle)
  }
  const folder = openSync(dirname(file), 'r')
  try {
    fsyncSync(folder)
  } finally {
    closeSync(folder)
  }
}
