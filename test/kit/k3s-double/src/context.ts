import { existsSync } from 'node:fs'
import { setTimeout as wait } from 'node:timers/promises'
import { appendLedger, type LedgerEvent } from '../ledger.ts'
import { writeAtomically } from './files.ts'
import type { Log } from './log.ts'
import type { K3sPaths } from './paths.ts'
import type { CrashPoint, FakeK3sSettings } from './settings.ts'

/** The context that is shared by all parts of a running fake k3s server or agent. */
export type FakeK3sContext = {
  readonly version: string
  readonly node: string
  readonly paths: K3sPaths
  readonly settings: FakeK3sSettings
  readonly log: Log
  /** Appends an event to the fake k3s's event log and fsyncs it. */
  readonly note: (event: LedgerEvent) => void
  /** Kills the process if the test's settings name this crash point. */
  readonly reached: (point: CrashPoint) => void
  /** Registers a cleanup that runs before the process exits. */
  readonly onStop: (end: () => Promise<void>) => void
  /** Aborted when SIGTERM was received. */
  readonly stopping: AbortSignal
}

/** The commit hash that the real k3s release reports. */
export const K3S_COMMIT = 'af977adfe73957fa0dd678056876b9c18b201eab'

/**
 * Formats a version with its commit, such as `v1.36.2+k3s1 (af977adf)`, as k3s prints it at startup and for
 * `--version`.
 */
export const longVersion = (version: string): string => `${version} (${K3S_COMMIT.slice(0, 8)})`

export function createFakeK3sContext(from: Omit<FakeK3sContext, 'note' | 'reached'>): FakeK3sContext {
  const note = (event: LedgerEvent): void =>
    appendLedger(from.paths.ledger, { at: new Date().toISOString(), node: from.node, ...event })
  const reached = (point: CrashPoint): void => {
    if (from.settings.dieAt !== point) return
    const mark = `${from.paths.marks}/died-${point}`
    if (existsSync(mark) && !from.settings.dieAlways) return
    writeAtomically(mark, '')
    note({ event: 'died', point })
    process.kill(process.pid, 'SIGKILL')
  }
  return { ...from, note, reached }
}

/** Sleeps, but returns early when the process is stopping. */
export async function pause(context: Pick<FakeK3sContext, 'stopping'>, milliseconds: number): Promise<void> {
  await wait(milliseconds, undefined, { signal: context.stopping }).catch(() => undefined)
}
