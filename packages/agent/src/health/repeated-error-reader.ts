import { k3sUnitOf } from '@drover/protocol'
import { WHILE_UP } from '../core/k3s/repeated-errors.ts'
import { createRepeatedErrorTracker } from '../host/read/repeated-errors.ts'
import type { HostContext } from './check.ts'

/** Each read starts journalctl, so reads are rare, except to see that a reported error has stopped. */
const READ_INTERVAL_MS = { usual: 300_000, whileReported: 100_000 }

/** Returns the errors that k3s keeps logging. Rejects while its journal can't be read. */
export type RepeatedErrorReader = (context: HostContext) => Promise<readonly string[]>

export const createRepeatedErrorReader = (monotonic: () => number): RepeatedErrorReader => {
  let cursor = ''
  let readAt = monotonic()
  let intervalMs = READ_INTERVAL_MS.usual
  const track = createRepeatedErrorTracker(WHILE_UP)
  const read: RepeatedErrorReader = async ({ host, role }) => {
    intervalMs = READ_INTERVAL_MS.whileReported
    const log = await host.units.log(k3sUnitOf(role), cursor)
    if (log.failure !== undefined) throw new Error(log.failure)
    cursor = log.cursor
    const found = await track(host, { lines: log.lines, now: readAt })
    if (found.length === 0) intervalMs = READ_INTERVAL_MS.usual
    return found
  }
  // Two checks ask in the same round, and both must wait for its read.
  let errors: Promise<readonly string[]> = Promise.resolve([])
  return (context) => {
    if (monotonic() - readAt >= intervalMs) {
      readAt = monotonic()
      errors = read(context)
    }
    return errors
  }
}
