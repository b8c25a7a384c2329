import { dirname } from 'node:path'
import { dataFileError } from '../../system/data-file-error.ts'
import { fileErrorText } from '../../system/file-error-text.ts'
import { withTimeLimit } from '../../system/time-limit.ts'

/**
 * How long startup waits for the backup folder. Listing the backups of hundreds of clusters takes only about
 * a second.
 */
export const STORAGE_TIMEOUT_MS = 20_000

const toStorageError = (folder: string, error: unknown): unknown => {
  const { code, path = folder } = error as NodeJS.ErrnoException
  if (code === undefined) return error
  const remedy =
    code === 'EACCES' || code === 'EPERM'
      ? `Give it to the coordinator's user: sudo chown -R --reference=${dirname(folder)} ${folder} && sudo chmod -R u+rwX ${folder}`
      : 'Check its disk or mount. To start without the backups in it, move it elsewhere.'
  return dataFileError(path, `can't be used for snapshot backups (${fileErrorText(error)})`, remedy)
}

/**
 * Runs startup work on the backup folder. A storage error or an unresponsive mount throws with the path and a
 * fix, because unreadable backups must never look like no backups.
 */
export const withStorageErrorHints = <T>(folder: string, work: () => Promise<T>): Promise<T> =>
  withTimeLimit(work(), STORAGE_TIMEOUT_MS, () => {
    const why = `hasn't responded for ${String(STORAGE_TIMEOUT_MS / 1000)} s`
    throw dataFileError(folder, why, 'Check its disk or mount.')
  }).catch((error: unknown) => {
    throw 'errno' in Object(error) ? toStorageError(folder, error) : error
  })

export const isDiskFullError = (error: unknown): boolean =>
  error instanceof Error && 'code' in error && (error.code === 'ENOSPC' || error.code === 'EDQUOT')
