import { dirname } from 'node:path'
import { stateFault } from '../state-fault.ts'

/** Listing the backups of hundreds of clusters takes about a second. */
export const DEADLINE_MS = 20_000

const faultOf = (folder: string, error: unknown): unknown => {
  const { code, path = folder } = error as NodeJS.ErrnoException
  if (code === undefined) return error
  const next =
    code === 'EACCES' || code === 'EPERM'
      ? `Give it to the coordinator's user: sudo chown -R --reference=${dirname(folder)} ${folder} && sudo chmod -R u+rwX ${folder}`
      : 'Check its disk or mount. To start without the backups in it, move it elsewhere.'
  return stateFault(path, `can't be used for snapshot backups (${code})`, next)
}

/**
 * Runs startup work on the backup folder. A storage error or an unresponsive mount throws with the path and a
 * fix, because unreadable backups must never look like no backups.
 */
export const explainFaults = async <T>(folder: string, work: () => Promise<T>): Promise<T> => {
  const late = Promise.withResolvers<never>()
  const why = `hasn't responded for ${String(DEADLINE_MS / 1000)} s`
  const timer = setTimeout(
    () => late.reject(stateFault(folder, why, 'Check its disk or mount.')),
    DEADLINE_MS,
  )
  try {
    return await Promise.race([work(), late.promise])
  } catch (error) {
    throw 'errno' in Object(error) ? faultOf(folder, error) : error
  } finally {
    clearTimeout(timer)
  }
}
