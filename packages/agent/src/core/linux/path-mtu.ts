import * as z from 'zod'
import { parseJsonAs } from '../json.ts'

/**
 * The number of packet sizes probed in parallel. A lost packet is only detected by a timeout, so fewer rounds
 * matter more than fewer packets.
 */
const PROBES_PER_ROUND = 16

/**
 * Finds the largest packet size between `min` and `max` that gets through. Assumes that `min` passes, and
 * that any size below a passing size also passes.
 */
export const findLargestPacketSize = async (
  passes: (size: number) => Promise<boolean>,
  min: number,
  max: number,
): Promise<number> => {
  if (max <= min) return min
  const step = Math.ceil((max - min) / PROBES_PER_ROUND)
  const sizes = Array.from({ length: Math.ceil((max - min) / step) }, (_, at) => max - at * step)
  const passed = await Promise.all(sizes.map(passes))
  const at = passed.indexOf(true)
  if (at === 0) return max
  return findLargestPacketSize(passes, sizes[at] ?? min, (sizes.at(at === -1 ? -1 : at - 1) ?? max) - 1)
}

const CacheSchema = z.lazy(() =>
  z.array(z.object({ dst: z.string(), metrics: z.array(z.object({ mtu: z.int().optional() })).optional() })),
)

/** Parses the destinations with a learned path MTU from `ip -j route show cache` output. */
export const parseCachedPathMtus = (text: string): readonly (readonly [ip: string, mtu: number])[] =>
  (parseJsonAs(CacheSchema, text) ?? []).flatMap(({ dst, metrics = [] }) =>
    metrics.flatMap(({ mtu }) => (mtu === undefined ? [] : [[dst, mtu] as const])),
  )
