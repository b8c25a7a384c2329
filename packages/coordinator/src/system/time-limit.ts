/**
 * Returns the result of `work`. After `ms`, it returns the result of `onTimeout` instead, which may throw.
 * The work is left running, because a call on a dead mount can't be cancelled.
 */
export const withTimeLimit = async <T>(work: Promise<T>, ms: number, onTimeout: () => T): Promise<T> => {
  const late = Promise.withResolvers<void>()
  const timer = setTimeout(late.resolve, ms)
  try {
    return await Promise.race([work, late.promise.then(onTimeout)])
  } finally {
    clearTimeout(timer)
  }
}
