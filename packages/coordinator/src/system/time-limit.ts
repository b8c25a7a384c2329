/**
 * Returns the result of `work`, or after `ms` that of `onTimeout`, which may throw. The work is left running,
 * because a call on a dead mount can't be ended.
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
