/**
 * The number of packet sizes probed in parallel. A lost packet is only detected by a timeout, so fewer rounds
 * matter more than fewer packets.
 */
const AT_ONCE = 16

/**
 * Finds the largest packet size between `min` and `max` that gets through. Assumes that `min` passes, and
 * that any size below a passing size also passes.
 */
export const largestPassing = async (
  passes: (size: number) => Promise<boolean>,
  least: number,
  most: number,
): Promise<number> => {
  if (most <= least) return least
  const step = Math.ceil((most - least) / AT_ONCE)
  const sizes = Array.from({ length: Math.ceil((most - least) / step) }, (_, at) => most - at * step)
  const passed = await Promise.all(sizes.map(passes))
  const at = passed.indexOf(true)
  if (at === 0) return most
  return largestPassing(passes, sizes[at] ?? least, (sizes.at(at === -1 ? -1 : at - 1) ?? most) - 1)
}
