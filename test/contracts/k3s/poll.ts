import { setTimeout as wait } from 'node:timers/promises'

/** Polls until `check` returns a value. On timeout, throws an error that names the awaited condition. */
export async function pollUntil<T>(
  what: string,
  check: () => Promise<T | undefined | false>,
  limitMs = 60_000,
): Promise<T> {
  const deadline = performance.now() + limitMs
  for (;;) {
    const result = await check()
    if (result !== undefined && result !== false) return result
    if (performance.now() > deadline) throw new Error(`waited ${limitMs / 1000} s in vain for: ${what}`)
    await wait(200)
  }
}

/** Polls for `forMs` and throws if `check` ever returns a value. */
export async function assertNeverHappens(
  what: string,
  check: () => Promise<unknown>,
  forMs: number,
): Promise<void> {
  const deadline = performance.now() + forMs
  while (performance.now() < deadline) {
    if ((await check()) !== undefined) throw new Error(`what must not be: ${what}`)
    await wait(500)
  }
}
