import { buildOverviewHost } from '@drover/test/kit/builders/overview.ts'
import { expect, it } from 'vitest'
import { totalUsage } from './usage.ts'

it('total usage weights CPU by cores, and leaves out unreachable hosts and old Drover agents', () => {
  const usage = { cpuPercent: 100, memoryUsedMb: 1024, memoryMb: 4096, diskUsedMb: 0, diskMb: 10_240 }
  const hosts = [
    buildOverviewHost('small', { cpus: 2 }),
    buildOverviewHost('large', { cpus: 6 }),
    buildOverviewHost('unreachable', { silentSince: 1 }),
    buildOverviewHost('old'),
  ]
  const usages = new Map([
    ['small', usage],
    ['large', { ...usage, cpuPercent: 0 }],
    ['unreachable', usage],
    ['old', null],
  ])
  expect(totalUsage(hosts, usages)).toEqual({
    known: 2,
    gauges: [
      { percent: 25, capacity: '8 CPUs' },
      { percent: 25, capacity: '8 GB' },
      { percent: 0, capacity: '20 GB' },
    ],
  })
})
