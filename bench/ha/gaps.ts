/**
 * Returns the longest interval without a success, in ms, between the first success and `end`. `times` holds
 * the success timestamps in ms, in any order.
 */
export const longestGap = (times: readonly number[], end: number): number => {
  const all = [...times.toSorted((a, b) => a - b), end]
  return all.reduce((longest, time, index) => Math.max(longest, time - (all[index - 1] ?? time)), 0)
}

/**
 * Returns the outage caused by a fault at time `after`: the longest interval between successes that ends
 * after it. Returns Infinity if nothing succeeded afterwards.
 */
export const longestGapAfterFault = (times: readonly number[], after: number): number => {
  const next = times.filter((time) => time > after).toSorted((a, b) => a - b)
  const [first] = next
  if (first === undefined) return Number.POSITIVE_INFINITY
  const before = Math.max(...times.filter((time) => time <= after), Number.NEGATIVE_INFINITY)
  return longestGap([Number.isFinite(before) ? before : after, ...next], next.at(-1) ?? first)
}
