import { expect, it } from 'vitest'
import { throttleProgress } from './download.ts'

it('a transfer at 50 kB/s is reported every five seconds, and at its end', () => {
  const reports: number[] = []
  let now = 0
  const onBytes = throttleProgress((bytes) => reports.push(bytes), { monotonic: () => now })
  for (; now <= 12_000; now += 1_000) onBytes(now * 50, 600_000)
  expect(reports).toEqual([250_000, 500_000, 600_000])
})
