import Database from 'better-sqlite3'

/** Returns the path of the empty file next to a database that its coordinator locks. */
export const lockFileOf = (database: string): string => `${database}.lock`

/**
 * Locks a database and returns the release function, or null if it is already locked. The lock is a POSIX
 * file lock, taken through SQLite because Node has no call for one, so the kernel releases it when the
 * process dies. Keep a reference to the returned function, because garbage-collecting the function also
 * releases the lock.
 */
export const tryLock = (
  database: string,
  binding: { readonly nativeBinding?: string },
): (() => void) | null => {
  const { nativeBinding } = binding
  const raw = new Database(lockFileOf(database), { timeout: 0, ...(nativeBinding && { nativeBinding }) })
  try {
    // Nothing is written, so this works on a full disk too.
    raw.pragma('journal_mode = MEMORY')
    raw.exec('begin exclusive')
    return () => void raw.close()
  } catch (error) {
    raw.close()
    if (error instanceof Database.SqliteError && error.code === 'SQLITE_BUSY') return null
    throw error
  }
}
