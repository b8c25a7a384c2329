import { expect, it } from 'vitest'
import { findShortage, roomForBackup } from './room.ts'

const disk = (freeBytes: number) => ({ freeBytes, diskBytes: 1000 })

it.each([
  [600, 450],
  [155, 10],
  [105, 5],
  [90, 0],
])('with %i of 1000 bytes free, a backup may add %i', (free, room) => {
  expect(roomForBackup(disk(free))).toBe(room)
})

it.each([
  ['a first backup that is too large', { bytes: 500 }, 'coordinator'],
  ['a large volume that has grown a little', { bytes: 5000, earlierBytes: [100, 4900] }, undefined],
  ['a backup that no copy has room for', { copies: [disk(200), disk(300)] }, 'copies'],
  ['a backup that one copy has room for', { copies: [disk(200), disk(900)] }, undefined],
  ["a copy whose space isn't known", { copies: [disk(200), null] }, undefined],
])('where there is no room for %s', (_what, change, where) => {
  const fit = { bytes: 400, earlierBytes: [], coordinator: disk(600), copies: [], ...change }
  expect(findShortage(fit)?.where).toBe(where)
})
