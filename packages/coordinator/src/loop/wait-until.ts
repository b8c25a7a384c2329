import { setTimeout as pause } from 'node:timers/promises'
import type { Context } from '../context.ts'

const EVERY = 100

/**
 * Polls a condition every 100 ms, up to the time that a request may wait for hosts. Returns whether it became
 * true.
 */
export const waitUntil = async (
  { patienceMs }: Pick<Context, 'patienceMs'>,
  isTrue: () => boolean,
): Promise<boolean> => {
  for (let waited = 0; waited < patienceMs && !isTrue(); waited += EVERY) await pause(EVERY)
  return isTrue()
}
