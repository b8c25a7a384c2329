/** Options for `until`. On timeout, `saw` is called once and its output is added to the error for debugging. */
type PollOptions = {
  readonly limitMs?: number
  readonly everyMs?: number
  readonly saw?: () => Promise<string>
}

/**
 * Returns the pause between polls: twice as long as the last poll took, from 100 ms to 1 s. Without this, a
 * poll that spawns a process would keep a core busy.
 */
const pauseAfter = (pollMs: number): number => Math.min(Math.max(2 * pollMs, 100), 1000)

/**
 * Polls until the result isn't null, and returns it. After `limitMs` (default 60 s), throws an error that
 * names `what`. Set `everyMs` to catch a short-lived state.
 */
export const until = async <T>(
  what: string,
  poll: () => Promise<T | null> | T | null,
  { limitMs = 60_000, everyMs, saw }: PollOptions = {},
): Promise<T> => {
  const startedAt = performance.now()
  for (;;) {
    const pollStart = performance.now()
    const result = await poll()
    if (result !== null) return result
    if (performance.now() - startedAt > limitMs)
      throw new Error(
        `waited ${String(limitMs / 1000)} s in vain for ${what}${saw === undefined ? '' : `:\n${await saw()}`}`,
      )
    const pause = everyMs ?? pauseAfter(performance.now() - pollStart)
    await new Promise((resolve) => void setTimeout(resolve, pause))
  }
}
