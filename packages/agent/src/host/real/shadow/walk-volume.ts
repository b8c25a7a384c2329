import { type BigIntStats, closeSync, lstatSync, readdirSync, readlinkSync } from 'node:fs'
import { nullIfMissingSync } from '../errno.ts'
import { openFolder, pathIn, pathOf } from '../untrusted-paths.ts'

export type VolumeEntry = {
  /** In Latin-1, with a leading slash. The volume's own is ''. */
  readonly path: string
  /** Leads to the entry without following a link, until the walk has left its folder. */
  readonly source: Buffer
  readonly stats: BigIntStats
  /** What a folder contains. */
  readonly names: readonly string[]
}

function* walkEntry(source: Buffer, path: string, skipped: ReadonlySet<string>): Generator<VolumeEntry> {
  const stats = lstatSync(source, { bigint: true, throwIfNoEntry: false })
  if (stats === undefined) return
  if (!stats.isDirectory() || skipped.has(path)) {
    yield { path, source, stats, names: [] }
    return
  }
  const folder = nullIfMissingSync(() => openFolder(source))
  if (folder === null) return
  try {
    const names = nullIfMissingSync(() => readdirSync(pathOf(folder), 'latin1')) ?? []
    yield { path, source, stats, names }
    for (const name of names) yield* walkEntry(pathIn(folder, name), `${path}/${name}`, skipped)
  } finally {
    closeSync(folder)
  }
}

/**
 * Yields each folder before its contents. What vanishes meanwhile is left out, and skipped folders seem
 * empty.
 */
export function* walkVolume(volume: string, skipped: ReadonlySet<string>): Generator<VolumeEntry> {
  const folder = openFolder(volume)
  try {
    if (readlinkSync(pathOf(folder)) !== volume) throw new Error(`${volume} was moved`)
    yield* walkEntry(pathIn(folder, '.'), '', skipped)
  } finally {
    closeSync(folder)
  }
}
