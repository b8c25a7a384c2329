import { expect, it } from 'vitest'
import { formatInterval, formatLatency } from './units.ts'

it('formats an interval in the largest unit that divides it', () => {
  expect([250, 5000, 60_000, 90_000, 3_600_000, 86_400_000].map(formatInterval)).toEqual([
    '250 ms',
    '5 s',
    '1 min',
    '90 s',
    '1 h',
    '1 d',
  ])
})

it('formats a latency in milliseconds, with a decimal below 10 ms', () => {
  expect([400, 24_124].map(formatLatency)).toEqual(['0.4 ms', '24 ms'])
})
