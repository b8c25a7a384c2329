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
