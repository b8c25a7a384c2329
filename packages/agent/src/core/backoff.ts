/** Retry delays use full jitter between one second and a ceiling that doubles up to one minute. */
export const BACKOFF = { minMs: 1_000, maxMs: 60_000, hourMs: 3_600_000 } as const

/**
 * Returns how long to wait before reconnecting, in whole milliseconds. `attempt` is 0 after the first
 * failure, and `random` is in [0, 1).
 */
export const backoffMs = (attempt: number, random: number): number => {
  const { minMs, maxMs } = BACKOFF
  const ceiling = Math.min(maxMs, minMs * 2 ** Math.min(attempt + 1, 16))
  return Math.floor(minMs + random * (ceiling - minMs))
}

/**
 * A signed connection refusal from the coordinator. The agent retries hourly after `revoked`, and otherwise
 * after `retryAfterMs`, capped at one hour.
 */
export type CoordinatorRefusal = { code: string; retryAfterMs: number }

/**
 * Returns the retry delay after the coordinator refuses a connection. It is never shorter than the normal
 * backoff.
 */
export const refusalBackoffMs = (refusal: CoordinatorRefusal, attempt: number, random: number): number => {
  const usual = backoffMs(attempt, random)
  if (refusal.code === 'revoked') return BACKOFF.hourMs + usual
  return Math.max(usual, Math.min(refusal.retryAfterMs, BACKOFF.hourMs))
}
