import { expect, it } from 'vitest'
import { predictDiskFullAt } from './disk-space.ts'

const DAY = 86_400_000
/** Builds one free-space sample per day, ending on day 0. */
const days = (...free: readonly number[]): Parameters<typeof predictDiskFullAt>[0] =>
  free.map((mb, index) => [(index + 1 - free.length) * DAY, mb] as const)

it.each([
  ['fills by the same each day', days(800, 700, 600, 500), 5],
  ['had one large image', days(900, 900, 400, 400, 400), null],
  ['is cleaned now and then', days(500, 400, 300, 900, 800, 700), 7],
  ['gets more room', days(100, 200, 300, 400), null],
  ['is known for too short', days(900, 100, 50), null],
  ['is not known', [], null],
])('predictDiskFullAt returns the expected date, or null, for a disk that %s', (_what, known, wanted) =>
  expect(predictDiskFullAt(known, 0)).toBe(wanted === null ? null : wanted * DAY),
)
