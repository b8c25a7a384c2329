import { CliError } from '../cli-error.ts'
import type { Io } from '../io.ts'
import { sanitizeLine } from '../sanitize-text.ts'

/** Long enough for an upgrade of the coordinator, or a reboot of its host. */
const MAX_OUTAGE_MS = 600_000
const RETRY_MS = 1000

/**
 * True if no active coordinator answered. Any other error is the coordinator's response, which a retry
 * wouldn't change.
 */
const isOutage = (error: unknown): error is CliError =>
  error instanceof CliError && (error.code === null || error.code === 'coordinator.standby')

/** Repeats a request that is safe to repeat while the coordinator restarts or a standby takes over. */
export const retryThroughOutage = async <T>(io: Io, request: () => Promise<T>): Promise<T> => {
  const began = io.now()
  for (let tries = 0; ; tries += 1) {
    try {
      return await request()
    } catch (error) {
      if (!isOutage(error) || io.now() - began > MAX_OUTAGE_MS) throw error
      if (tries === 0) io.err(`${sanitizeLine(error.message)}; this command retries for 10 min\n`)
    }
    await io.sleep(RETRY_MS)
  }
}
