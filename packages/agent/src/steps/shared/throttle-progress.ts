import { MIB } from '../../core/disk-space.ts'

/**
 * Throttles the progress reports of a long transfer to one per 8 MiB, plus one at the end if the total is
 * known.
 */
export const throttleProgress = (
  report: (bytes: number, total: number | null) => void,
): ((bytes: number, total?: number | null) => void) => {
  let reportedBytes = 0
  return (bytes, total = null) => {
    if (bytes - reportedBytes < 8 * MIB && bytes !== total) return
    reportedBytes = bytes
    report(bytes, total)
  }
}
