/** Returns the nearest-rank percentile, rounded up, or null if there are no samples. */
export const percentile = (samples: readonly number[], fraction: number): number | null => {
  const rank = Math.max(1, Math.ceil(samples.length * fraction))
  const value = samples.toSorted((a, b) => a - b)[rank - 1]
  return value === undefined ? null : Math.ceil(value)
}
