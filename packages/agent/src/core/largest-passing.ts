/**
 * Sizes that are tried at once: a lost packet only shows by waiting, so few rounds count more than few
 * packets.
 */
const AT_ONCE = 16

/**
 * The largest size that passes, from `least`, which is known to, up to `most`; what is smaller than one that
 * passes is taken to pass too.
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
