/** Resolves with the result, or with `fallback` if the path doesn't exist. Any other error is thrown. */
export const orIfMissing = <T, A>(work: Promise<T>, fallback: A): Promise<T | A> =>
  work.catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return fallback
    throw error
  })
