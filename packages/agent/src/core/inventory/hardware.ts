/**
 * Parses the memory page size in KiB from a 64-bit process's auxiliary vector. Returns null if it isn't
 * there.
 */
export const parsePageSizeKb = (vector: Uint8Array): number | null => {
  const view = new DataView(vector.buffer, vector.byteOffset, vector.byteLength)
  for (let at = 0; at + 16 <= vector.byteLength; at += 16)
    if (view.getBigUint64(at, true) === AT_PAGESZ) return Number(view.getBigUint64(at + 8, true)) / 1024
  return null
}
const AT_PAGESZ = 6n

/** Returns the nearest-rank percentile, rounded up, or null if there are no samples. */
export const percentile = (samples: readonly number[], fraction: number): number | null => {
  const rank = Math.max(1, Math.ceil(samples.length * fraction))
  const value = samples.toSorted((a, b) => a - b)[rank - 1]
  return value === undefined ? null : Math.ceil(value)
}
