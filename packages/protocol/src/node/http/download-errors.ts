import type { Ms } from '../../base/ids.ts'
import { DroverError } from '../../errors/index.ts'
import { describeStatus } from '../../net/http-responses.ts'

/** Statuses worth retrying later: request timeout, too early, too many requests and service unavailable. */
const RETRYABLE_STATUSES = new Set([408, 425, 429, 503])
/** The maximum total time to wait for a busy server. */
const MAX_BUSY_WAIT_MS: Ms = 600_000
const FIRST_RETRY_DELAY_MS: Ms = 5_000

/** The download server returned an error status. `afterMs` is its Retry-After delay. */
export class DownloadStatusError extends DroverError {
  readonly status: number
  readonly afterMs: Ms | null

  constructor(url: URL, status: number, afterMs: Ms | null) {
    super('binary.origin', `${url.host} returned ${describeStatus(status, afterMs)}`, {
      evidence: `GET ${url.href}: ${String(status)}`,
    })
    this.status = status
    this.afterMs = afterMs
  }
}

/** A problem with the download server or its response that a retry won't fix. */
export class PermanentDownloadError extends DroverError {
  constructor(message: string) {
    super('binary.origin', message)
  }
}

/** Returns true if retrying the download would fail the same way, or the server asks for too long a pause. */
export const isPermanentDownloadError = (error: unknown): boolean =>
  error instanceof PermanentDownloadError ||
  (error instanceof DownloadStatusError &&
    ((error.status < 500 && !RETRYABLE_STATUSES.has(error.status)) ||
      (error.afterMs ?? 0) > MAX_BUSY_WAIT_MS))

/**
 * Returns how long to wait for a busy server: its Retry-After, or else a doubling delay. Returns null if the
 * server isn't busy, or if the total would exceed ten minutes. `waited` is the total so far.
 */
export const busyRetryDelayMs = (error: unknown, waited: Ms): Ms | null => {
  if (!(error instanceof DownloadStatusError) || !RETRYABLE_STATUSES.has(error.status)) return null
  const pause = Math.max(1_000, error.afterMs ?? Math.max(FIRST_RETRY_DELAY_MS, waited))
  return waited + pause > MAX_BUSY_WAIT_MS ? null : pause
}
