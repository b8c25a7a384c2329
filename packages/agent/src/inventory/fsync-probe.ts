import { open, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { hrtime } from 'node:process'
import { percentile } from '../core/inventory/percentile.ts'

const MAX_SAMPLES = 200
const MAX_DURATION_MS = 2_000
const MIN_SAMPLES = 20
const DAY_MS = 86_400_000

/**
 * A cached fsync measurement: the p99 of a 4 KiB write plus fsync in microseconds, the device, and the Unix
 * time in ms.
 */
export type FsyncResult = { readonly p99Us: number; readonly device: number; readonly at: number }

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
