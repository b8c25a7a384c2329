import { open, readFile, realpath, rename, rm, stat, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { hrtime } from 'node:process'
import { DAY_MS, type HostStateSection } from '@drover/protocol'
import { findMountOfPath } from '@drover/protocol/systems'
import { absolutePath } from '../host/path.ts'
import type { CollectorContext } from './collector.ts'
import { readText } from './read-files.ts'
import { MIB } from '../core/disk-space.ts'
import { percentile } from '../core/inventory/hardware.ts'

const MAX_SAMPLES = 200
const MAX_DURATION_MS = 2_000
const MIN_SAMPLES = 20

/**
 * A cached fsync measurement: the p99 of a 4 KiB write plus fsync in microseconds, the device, and the Unix
 * time in ms.
 */
type FsyncResult = { readonly p99Us: number; readonly device: number; readonly at: number }

/**
 * Measures the p99 of up to 200 4 KiB writes with fsync in a folder, for at most 2 s. Returns null if fewer
 * than 20 completed. The probe file is removed afterwards.
 */
export const probeFsync = async (folder: string): Promise<number | null> => {
  const path = `${folder}/.drover-fsync-probe`
  const file = await open(path, 'w', 0o600)
  try {
    const block = Buffer.alloc(4_096, 0x5a)
    const samples: number[] = []
    const end = hrtime.bigint() + BigInt(MAX_DURATION_MS) * 1_000_000n
    while (samples.length < MAX_SAMPLES && hrtime.bigint() < end) {
      const start = hrtime.bigint()
      await file.write(block, 0, block.length, samples.length * block.length)
      await file.sync()
      samples.push(Number(hrtime.bigint() - start) / 1_000)
    }
    return samples.length < MIN_SAMPLES ? null : percentile(samples, 0.99)
  } finally {
    await file.close()
    await rm(path, { force: true })
  }
}

/** Returns the cached result for a device if it is less than a day old, and null otherwise. */
export const readFsyncResult = async (
  path: string,
  wanted: { readonly device: number; readonly now: number },
): Promise<FsyncResult | null> => {
  try {
    const cached = JSON.parse(await readFile(path, 'utf8')) as Partial<FsyncResult>
    const { p99Us, device, at } = cached
    if (p99Us === undefined || at === undefined || device !== wanted.device) return null
    const age = wanted.now - at
    return age >= 0 && age < DAY_MS ? { p99Us, device, at } : null
  } catch {
    return null
  }
}

/** Caches an fsync measurement. A write failure is ignored, and the next inventory measures again. */
export const saveFsyncResult = async (path: string, result: FsyncResult): Promise<void> => {
  const text = `${JSON.stringify(result)}\n`
  await writeFile(`${path}.new`, text, { mode: 0o600 }).then(
    () => rename(`${path}.new`, path),
    () => undefined,
  )
}

/**
 * Reads the file system type, free space and fsync p99 of the disk that holds or will hold k3s's data. It
 * creates no k3s folders.
 */
export const readDataDisk = async (tools: CollectorContext): Promise<HostStateSection['data']> => {
  const location = await nearestExistingPath(tools.data)
  const mount = findMountOfPath((await readText('/proc/self/mountinfo')) ?? '', await realpath(location.path))
  return {
    path: tools.data,
    filesystem: (mount?.filesystem ?? '').slice(0, 32),
    freeMb: Math.floor((await tools.host.files.freeBytes(absolutePath(location.path))) / MIB),
    fsyncP99Us: await measureFsync(tools, location),
  }
}

/** A path, or its nearest existing ancestor, with its device number. */
export type ExistingPath = { readonly path: string; readonly device: number }

export const nearestExistingPath = async (path: string): Promise<ExistingPath> => {
  const found = await stat(path).catch(() => null)
  if (found !== null) return { path, device: found.dev }
  return path === '/' ? { path, device: 0 } : nearestExistingPath(dirname(path))
}

/**
 * Returns the fsync p99 of k3s's data disk in microseconds, from the cache if possible. It measures in
 * Drover's own folder if that is on the same disk, and next to k3s's data otherwise.
 */
const measureFsync = async (tools: CollectorContext, location: ExistingPath): Promise<number | null> => {
  const own = await nearestExistingPath(tools.state)
  const result = `${tools.state}/fsync-probe.json`
  const cached = tools.fresh
    ? null
    : await readFsyncResult(result, { device: location.device, now: tools.now() })
  if (cached !== null) return cached.p99Us
  const p99Us = await probeFsync(own.device === location.device ? own.path : location.path).catch(() => null)
  if (p99Us !== null) await saveFsyncResult(result, { p99Us, device: location.device, at: tools.now() })
  return p99Us
}
