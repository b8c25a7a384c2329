import { expect, it } from 'vitest'
import { describeCopySpaceShortage } from './disk-space.ts'

const GB = 1e9

it.each([
  [{ disk: 20 * GB, free: 15 * GB, used: GB, budget: null }, 'fits'],
  [
    { disk: 19 * GB, free: 15 * GB, used: GB, budget: null },
    'would take 2000 MB, and their budget is 1900 MB',
  ],
  [{ disk: 900 * GB, free: 800 * GB, used: 4.5 * GB, budget: null }, 'their budget is 5000 MB'],
  [{ disk: 900 * GB, free: 800 * GB, used: 40 * GB, budget: 50 * GB }, 'fits'],
  [{ disk: 900 * GB, free: 90.5 * GB, used: 0, budget: 50 * GB }, '90000 MB must stay free'],
])('another gigabyte of copies in %j gives: %s', (space, reason) => {
  expect(describeCopySpaceShortage(space, GB) ?? 'fits').toContain(reason)
})
