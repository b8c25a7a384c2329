import { k3sUnitOf } from '@drover/protocol'
import { type ErrorHistory, repeatedErrorsOf, withErrorsIn } from '../core/k3s/repeated-errors.ts'
import type { HostContext } from './check.ts'

/** Each read starts journalctl, so reads are rare. */
const READ_INTERVAL_MS = 300_000

/** Returns the errors that k3s keeps logging. */
export type ErrorWatch = (context: HostContext) => Promise<readonly string[]>

export const createErrorWatch = (monotonic: () => number): ErrorWatch => {
  let [cursor, readAt] = ['', monotonic()]
  let history: ErrorHistory = new Map()
  return async ({ host, role }) => {
    if (monotonic() - readAt >= READ_INTERVAL_MS) {
      readAt = monotonic()
      const read = await host.units.log(k3sUnitOf(role), cursor).catch(() => ({ cursor, lines: [] }))
      ;[cursor, history] = [read.cursor, withErrorsIn(history, read.lines, readAt)]
    }
    return repeatedErrorsOf(history)
  }
}
