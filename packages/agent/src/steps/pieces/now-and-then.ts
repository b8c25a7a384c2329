import { MIB } from '../../core/space.ts'

/**
 * Throttles the progress reports of a long transfer to one per 8 MiB, plus one at the end if the total is
 * known.
 */
export const nowAndThen = (
  tell: (bytes: number, total: number | null) => void,
): ((bytes: number, total?: number | null) => void) => {
  let told = 0
  return (bytes, total = null) => {
    if (bytes - told < 8 * MIB && bytes !== total) return
    told = bytes
    tell(bytes, total)
  }
}
