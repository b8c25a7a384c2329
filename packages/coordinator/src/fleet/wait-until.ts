import { setTimeout as pause } from 'node:timers/promises'
import type { Context } from './context.ts'

const POLL_INTERVAL_MS = 100

/**
 * Polls a condition every 100 ms, up to the time that a request may wait for hosts. Returns whether it became
 * true.
 */
export const waitUntil = async (
  { hostWaitTimeoutMs }: Pick<Context, 'hostWaitTimeoutMs'>,
  condition: () => boolean,
): Promise<boolean> => {
  for (let waited = 0; waited < hostWaitTimeoutMs && !condition(); waited += POLL_INTERVAL_MS)
    await pause(POLL_INTERVAL_MS)
  return condition()
}
