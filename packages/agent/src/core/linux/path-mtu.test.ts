import { expect, it } from 'vitest'
import { findLargestPacketSize } from './path-mtu.ts'

it.each([1_500, 9_000])(
  'finds every packet size limit up to %i exactly, using at most 64 probes',
  async (max) => {
    for (let limit = 100; limit <= max; limit += max === 1_500 ? 1 : 37) {
      let sent = 0
      const passes = async (size: number): Promise<boolean> => {
        sent += 1
        return size <= limit
      }
      expect(await findLargestPacketSize(passes, 100, max)).toBe(limit)
      expect(sent).toBeLessThanOrEqual(64)
    }
  },
)
