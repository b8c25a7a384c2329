import { TO_COORDINATOR_SCHEMAS } from '@drover/protocol'
import { expect, it } from 'vitest'
import { createFileReader } from '../../host/real/read-files.ts'
import { createUsageReader } from './usage-reader.ts'

const GIB = 2 ** 30
const MEMINFO = 'MemTotal:  8388608 kB\nMemFree:  1024 kB\nMemAvailable:  6291456 kB\n'

const readerOf = (meminfo: string) => {
  const stats = ['cpu  100 0 100 700 100 0 0 0 50 0\n', 'cpu  120 0 110 760 110 0 0 0 70 0\n']
  return createUsageReader({
    text: async (path) => (path === '/proc/stat' ? (stats.shift() ?? null) : meminfo),
    diskBytes: async () => 50 * GIB,
    freeBytes: async () => 40 * GIB,
  })
}

it.concurrent('usage counts iowait as idle, guest time once, and reclaimable memory as free', async () => {
  expect(await readerOf(MEMINFO)()).toEqual({
    cpuPercent: 30,
    memoryUsedMb: 2048,
    memoryMb: 8192,
    diskUsedMb: 10_240,
    diskMb: 51_200,
  })
})

it.concurrent('usage is unknown if the kernel reports no available memory', async () => {
  expect(await readerOf('MemTotal: 1024 kB\n')()).toBeNull()
})

it.concurrent("this machine's usage is a valid report", async () => {
  const usage = await createUsageReader(createFileReader(''))()
  expect(TO_COORDINATOR_SCHEMAS['usage.report'].parse({ re: 'a', usage }).usage?.memoryMb).toBeGreaterThan(0)
})
