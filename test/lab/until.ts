/** `saw` is asked once it was in vain: what somebody who looks would see. */
type Patience = { readonly limitMs?: number; readonly everyMs?: number; readonly saw?: () => Promise<string> }

/** A poll that starts a program keeps a core busy, so the pause after it grows with the time that it took. */
const pauseAfter = (pollMs: number): number => Math.min(Math.max(2 * pollMs, 100), 1000)

/**
 * Asks again until there is an answer that is not null, and gives it; an error after `limitMs` (default 60 s)
 * says what was waited for. To catch a state that passes quickly, set the pause with `everyMs`.
 */
export const until = async <T>(
  what: string,
  ask: () => Promise<T | null> | T | null,
  { limitMs = 60_000, everyMs, saw }: Patience = {},
): Promise<T> => {
  const began = performance.now()
  for (;;) {
    const asked = performance.now()
    const answer = await ask()
    if (answer !== null) return answer
    if (performance.now() - began > limitMs)
      throw new Error(
        `waited ${String(limitMs / 1000)} s in vain for ${what}${saw === undefined ? '' : `:\n${await saw()}`}`,
      )
    const pause = everyMs ?? pauseAfter(performance.now() - asked)
    await new Promise((resolve) => void setTimeout(resolve, pause))
  }
}
