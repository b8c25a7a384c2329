import { DroverError, type Ms } from '@drover/protocol'

/** Statuses worth retrying later: request timeout, too early, too many requests and service unavailable. */
const RETRYABLE_STATUSES = new Set([408, 425, 429, 503])
/** The maximum total time to wait for a busy server. */
const MAX_BUSY_WAIT_MS: Ms = 600_000
const FIRST_RETRY_DELAY_MS: Ms = 5_000

/**
 * Parses a Retry-After header, in seconds or as a date, into ms from `now`. Returns null if it is missing or
 * invalid.
 */
export const parseRetryAfter = (header: string | undefined, now: number): Ms | null => {
  if (header === undefined) return null
  if (/^\d{1,9}$/.test(header.trim())) return Number(header) * 1000
  const at = Date.parse(header)
  return Number.isNaN(at) ? null : Math.max(0, at - now)
}

/** The download server returned an error status. `afterMs` is its Retry-After delay. */
export class DownloadStatusError extends DroverError {
  readonly status: number
  readonly afterMs: Ms | null

  constructor(url: URL, status: number, afterMs: Ms | null) {
    const again = afterMs === null ? '' : `, try again in ${String(Math.ceil(afterMs / 1000))} s`
    super('binary.origin', `${url.host} returned ${String(status)}${again}`, {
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

/** Returns true if retrying the download would fail the same way. */
export const isPermanentDownloadError = (error: unknown): boolean =>
  error instanceof PermanentDownloadError ||
  (error instanceof DownloadStatusError &&
    error.status >= 400 &&
    error.status < 500 &&
    !RETRYABLE_STATUSES.has(error.status))

/**
 * Returns how long to wait for a busy server: its Retry-After, or else a doubling delay. Returns null if the
 * server isn't busy, or if the total would exceed ten minutes. `waited` is the total so far.
 */
export const busyRetryDelayMs = (error: unknown, waited: Ms): Ms | null => {
  if (!(error instanceof DownloadStatusError) || !RETRYABLE_STATUSES.has(error.status)) return null
  const pause = Math.max(1_000, error.afterMs ?? Math.max(FIRST_RETRY_DELAY_MS, waited))
  return waited + pause > MAX_BUSY_WAIT_MS ? null : pause
}
