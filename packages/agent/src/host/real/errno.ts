/** Returns the errno name of a system error, such as `ENOENT`, or '' for any other error. */
export const errnoOf = (error: unknown): string =>
  error instanceof Error && 'code' in error && typeof error.code === 'string' ? error.code : ''

const MISSING_PATH_CODES: ReadonlySet<string> = new Set(['ENOENT', 'ENOTDIR'])

/** Resolves with the promise's value, or with null if it fails because the path doesn't exist. */
export const nullIfMissing = async <T>(promise: Promise<T>): Promise<T | null> => {
  try {
    return await promise
  } catch (error) {
    if (MISSING_PATH_CODES.has(errnoOf(error))) return null
    throw error
  }
}

/** Like `nullIfMissing`, for a synchronous call. */
export const nullIfMissingSync = <T>(call: () => T): T | null => {
  try {
    return call()
  } catch (error) {
    if (MISSING_PATH_CODES.has(errnoOf(error))) return null
    throw error
  }
}
