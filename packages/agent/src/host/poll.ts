import type { HostReader } from './host.ts'

type PollOptions<T> = {
  /** The pause between attempts, or a function that returns the next one. */
  readonly intervalMs: number | (() => number)
  /** How many times to try again after the first attempt. Unlimited by default. */
  readonly retries?: number
  /** Returns true for a result that ends the wait. By default, any truthy result does. */
  readonly until?: (result: T) => boolean
  /** Ends the wait after the current attempt. */
  readonly signal?: AbortSignal
}

/**
 * Repeats an attempt until its result is accepted, the retries run out or the signal is aborted. Returns the
 * last result in all three cases, so the caller decides whether giving up is an error.
 */
export const poll = async <T>(
  host: Pick<HostReader, 'pause'>,
  { intervalMs, retries = Infinity, until = Boolean, signal }: PollOptions<T>,
  attempt: (count: number) => Promise<T>,
): Promise<T> => {
  for (let count = 0; ; count += 1) {
    const result = await attempt(count)
    if (until(result) || count >= retries || signal?.aborted === true) return result
    await host.pause(typeof intervalMs === 'number' ? intervalMs : intervalMs())
  }
}

/** Wraps a progress reporter so that it skips a message equal to the previous one. */
export const skipRepeatedMessages = (report: (message: string) => void): ((message: string) => void) => {
  let previous = ''
  return (message) => {
    if (message !== previous) report(message)
    previous = message
  }
}

/**
 * Resolves with the result of `work`, or rejects after `ms`. The work isn't cancelled, and a late result is
 * discarded.
 */
export const withTimeout = async <T>(label: string, ms: number, work: () => Promise<T>): Promise<T> => {
  const timeout = Promise.withResolvers<never>()
  const timer = setTimeout(
    () => timeout.reject(new Error(`${label} took longer than ${String(ms / 1000)} s; trying again`)),
    ms,
  )
  try {
    return await Promise.race([work(), timeout.promise])
  } finally {
    clearTimeout(timer)
  }
}
