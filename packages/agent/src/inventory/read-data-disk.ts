import { realpath, stat } from 'node:fs/promises'
import { dirname } from 'node:path'
import type { HostStateSection } from '@drover/protocol'
import { findMountOfPath } from '../core/parse/linux/mount-info.ts'
import { absolutePath } from '../host/path.ts'
import type { CollectorContext } from './collector.ts'
import { saveFsyncResult, probeFsync, readFsyncResult } from './fsync-probe.ts'
import { readText } from './read-text.ts'
import { MIB } from '../core/disk-space.ts'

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
