import { setTimeout as wait } from 'node:timers/promises'

/** Polls until `check` returns a value. On timeout, throws an error that names the awaited condition. */
export async function until<T>(
  what: string,
  ask: () => Promise<T | undefined | false>,
  limitMs = 60_000,
): Promise<T> {
  const end = performance.now() + limitMs
  for (;;) {
    const answer = await ask()
    if (answer !== undefined && answer !== false) return answer
    if (performance.now() > end) throw new Error(`waited ${limitMs / 1000} s in vain for: ${what}`)
    await wait(200)
  }
}

/** Polls for `forMs` and throws if `check` ever returns a value. */
export async function never(what: string, ask: () => Promise<unknown>, forMs: number): Promise<void> {
  const end = performance.now() + forMs
  while (performance.now() < end) {
    if ((await ask()) !== undefined) throw new Error(`what must not be: ${what}`)
    await wait(500)
  }
}
