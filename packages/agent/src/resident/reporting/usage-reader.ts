import { K3S_LAYOUT, type ResourceUsage } from '@drover/protocol'
import { MIB } from '../../core/disk-space.ts'
import type { FilesReader } from '../../host/files.ts'
import { absolutePath } from '../../host/path.ts'
import { meminfoBytes } from '../../core/linux/proc.ts'

/** Resolves to null if the kernel doesn't provide the figures. */
export type UsageReader = () => Promise<ResourceUsage | null>

type Files = Pick<FilesReader, 'text' | 'freeBytes' | 'diskBytes'>
type CpuSample = { readonly at: number; readonly total: number; readonly idle: number }

/** CPU use is the average since the previous request. Without a recent one, it is measured for `min`. */
const CPU_WINDOW_MS = { min: 500, max: 180_000 } as const

const sampleCpu = async (files: Files): Promise<CpuSample> => {
  const line = /^cpu +(.*)/.exec((await files.text(absolutePath('/proc/stat'))) ?? '')?.[1] ?? ''
  // The columns after the eighth are guest times, which the first two already include.
  const ticks = line.split(' ', 8).map(Number)
  const [idle = Number.NaN, iowait = 0] = ticks.slice(3)
  return { at: performance.now(), total: ticks.reduce((sum, one) => sum + one, 0), idle: idle + iowait }
}

const busyPercent = (from: CpuSample, to: CpuSample): number => {
  const total = to.total - from.total
  const busy = (total - (to.idle - from.idle)) / Math.max(1, total)
  return Math.min(100, Math.max(0, Math.round(100 * busy)))
}

const readMemoryAndDisk = async (files: Files): Promise<Omit<ResourceUsage, 'cpuPercent'>> => {
  const meminfo = (await files.text(absolutePath('/proc/meminfo'))) ?? ''
  const memoryMb = (name: 'MemTotal' | 'MemAvailable'): number =>
    Math.round(meminfoBytes(meminfo, name) / MIB)
  const data = absolutePath(K3S_LAYOUT.data)
  const size = await files.diskBytes(data)
  const free = await files.freeBytes(data)
  return {
    memoryUsedMb: memoryMb('MemTotal') - memoryMb('MemAvailable'),
    memoryMb: memoryMb('MemTotal'),
    diskUsedMb: Math.round((size - free) / MIB),
    diskMb: Math.round(size / MIB),
  }
}

/** Reads the host's resource usage on request. Between requests it does nothing. */
export const createUsageReader = (files: Files): UsageReader => {
  let last: CpuSample | null = null
  return async () => {
    const from =
      last !== null && performance.now() - last.at < CPU_WINDOW_MS.max ? last : await sampleCpu(files)
    const waitMs = from.at + CPU_WINDOW_MS.min - performance.now()
    if (waitMs > 0) await new Promise((resolve) => void setTimeout(resolve, waitMs))
    const to = await sampleCpu(files)
    last = to
    const usage = { cpuPercent: busyPercent(from, to), ...(await readMemoryAndDisk(files)) }
    return Object.values(usage).every((value) => value >= 0) ? usage : null
  }
}
