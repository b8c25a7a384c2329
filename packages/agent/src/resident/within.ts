/**
 * Resolves with the result of `work`, or rejects after `ms`. The work isn't cancelled, and a late result is
 * discarded.
 */
export const within = async <T>(what: string, ms: number, work: () => Promise<T>): Promise<T> => {
  const late = Promise.withResolvers<never>()
  const timer = setTimeout(
    () => late.reject(new Error(`${what} took longer than ${String(ms / 1000)} s; trying again`)),
    ms,
  )
  try {
    return await Promise.race([work(), late.promise])
  } finally {
    clearTimeout(timer)
  }
}
