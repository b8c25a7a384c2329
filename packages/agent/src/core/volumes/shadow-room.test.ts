import { expect, it } from 'vitest'
import { shadowReserveOf } from './shadow-room.ts'

it.each([
  ['with much room, a copy may leave 15 % free', 600, { perMille: 50, bytes: 0 }, 150],
  ['below 15 %, it may take a tenth of the room above the threshold', 125, { perMille: 50, bytes: 0 }, 117.5],
  ['just above 15 %, it gets no less than below', 151, { perMille: 50, bytes: 0 }, 140.9],
  ['below the threshold, it gets nothing', 40, { perMille: 50, bytes: 0 }, 50],
  ['a high threshold gets a margin', 600, { perMille: 200, bytes: 0 }, 250],
  ['the larger of a share and a size counts', 600, { perMille: 50, bytes: 300 }, 350],
])('%s', (_title, availableBytes, eviction, expected) => {
  expect(shadowReserveOf({ diskBytes: 1000, availableBytes, eviction })).toBeCloseTo(expected)
})
