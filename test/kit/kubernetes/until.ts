import { setTimeout as delay } from 'node:timers/promises'

const LIMIT_MS = 180_000

/** Polls until `read` returns something other than undefined, null or false, and returns that. */
export const until = async <T>(
  what: string,
  read: () => T | undefined | null | false | Promise<T | undefined | null | false>,
): Promise<T> => {
  const deadline = performance.now() + LIMIT_MS
  for (;;) {
    const value = await read()
    if (value !== undefined && value !== null && value !== false) return value
    if (performance.now() > deadline) throw new Error(`did not happen: ${what}`)
    await delay(100)
  }
}
