import { DroverError, type Ms } from '@drover/protocol'

/** Statuses worth retrying later: request timeout, too early, too many requests and service unavailable. */
const LATER = new Set([408, 425, 429, 503])
/** The maximum total time to wait for a busy server. */
const PATIENCE: Ms = 600_000
const FIRST_PAUSE: Ms = 5_000

/**
 * Parses a Retry-After header, in seconds or as a date, into ms from `now`. Returns null if it is missing or
 * invalid.
 */
export const readRetryAfter = (header: string | undefined, now: number): Ms | null => {
  if (header === undefined) return null
  if (/^\d{1,9}$/.test(header.trim())) return Number(header) * 1000
  const at = Date.parse(header)
  return Number.isNaN(at) ? null : Math.max(0, at - now)
}

/** The download server returned an error status. `afterMs` is its Retry-After delay. */
export class OriginAnswer extends DroverError {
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
export class WrongOrigin extends DroverError {
  constructor(message: string) {
    super('binary.origin', message)
  }
}

/** Returns true if retrying the download would fail the same way. */
export const isFinal = (error: unknown): boolean =>
  error instanceof WrongOrigin ||
  (error instanceof OriginAnswer && error.status >= 400 && error.status < 500 && !LATER.has(error.status))

/**
 * Returns how long to wait for a busy server: its Retry-After, or else a doubling delay. Returns null if the
 * server isn't busy, or if the total would exceed ten minutes. `waited` is the total so far.
 */
export const busyPause = (error: unknown, waited: Ms): Ms | null => {
  if (!(error instanceof OriginAnswer) || !LATER.has(error.status)) return null
  const pause = Math.max(1_000, error.afterMs ?? Math.max(FIRST_PAUSE, waited))
  return waited + pause > PATIENCE ? null : pause
}
