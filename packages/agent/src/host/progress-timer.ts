import { maxDurationMs } from '@drover/protocol'

/** A monotonic clock in ms, and a factory for timeout signals. */
export type TimerClock = { readonly monotonic: () => number; readonly timeout: (ms: number) => AbortSignal }

export const REAL_CLOCK: TimerClock = {
  monotonic: () => performance.now(),
  timeout: (ms) => AbortSignal.timeout(ms),
}

/** A time limit on the lack of progress. */
export type ProgressTimer = {
  readonly signal: AbortSignal
  /**
   * Restarts the time limit if this status hasn't been seen before. A status that recurs indicates a loop,
   * not progress. Text in parentheses, such as a count of restarts, is ignored.
   */
  readonly advance: (status: string) => void
}

/** Starts a timer whose signal aborts after `stallMs` without progress, or after `maxDurationMs` in all. */
export const startProgressTimer = (stallMs: number, clock = REAL_CLOCK): ProgressTimer => {
  const controller = new AbortController()
  const seen = new Set<string>()
  const startedAt = clock.monotonic()
  let progressAt = startedAt
  const waitFrom = (from: number, ms: number): void => {
    const onTimeout = (): void => {
      const leftMs = Math.min(progressAt + stallMs, startedAt + maxDurationMs(stallMs)) - clock.monotonic()
      if (progressAt > from && leftMs > 0) waitFrom(progressAt, Math.ceil(leftMs))
      else controller.abort(signal.reason)
    }
    const signal = clock.timeout(ms)
    signal.addEventListener('abort', onTimeout, { once: true })
  }
  waitFrom(startedAt, stallMs)
  return {
    signal: controller.signal,
    advance: (status) => {
      const key = status.replaceAll(/ ?\([^()]*\)/g, '')
      if (!seen.has(key)) progressAt = clock.monotonic()
      seen.add(key)
    },
  }
}
