import { K3S_LAYOUT } from '@drover/protocol'
import { FOLDER_LINKS, findMountOfPath } from '@drover/protocol/systems'
import { MIB } from '../../core/disk-space.ts'
import { type AbsolutePath, absolutePath } from '../../host/path.ts'
import { type CheckResult, failed, type HostContext, PASSED } from '../check.ts'
import type { Capacity } from '../probes.ts'
import { DATASTORE_PATHS } from '../../host/read/datastore.ts'

/** The folders that k3s writes to. Each of them may be on a file system of its own. */
const FOLDERS = [
  K3S_LAYOUT.data,
  `${K3S_LAYOUT.data}/server/db`,
  `${K3S_LAYOUT.data}/agent/containerd`,
  '/var/lib/kubelet',
  FOLDER_LINKS.kubelet,
  '/var/log',
  '/run',
].map((path) => absolutePath(path))

/** The Drover agent's own mounts are all read-only, because of its sandbox. */
const HOST_MOUNTS = absolutePath('/proc/1/mountinfo')
const POD_MOUNT = /\/kubelet\/p|\/run\/(?:k3s|netns)\//

/**
 * A resource is exhausted when less than 5 % is free, unless the free amount still reaches these values.
 * k3s's kubelet evicts pods at 5 %.
 */
const SUFFICIENT_FREE = { bytes: 2048 * MIB, inodes: 10_000 } as const

const minFree = ({ total }: Capacity, enough: number): number => Math.min(Math.floor(total / 20), enough)

const formatBytes = (bytes: number): string =>
  bytes < 2048 * MIB
    ? `${String(Math.round(bytes / MIB))} MB`
    : `${String(Math.round(bytes / MIB / 1024))} GB`

export const describeShortage = (capacity: Capacity, enough: number, format = formatBytes): string | null =>
  capacity.free < minFree(capacity, enough)
    ? `less than ${format(minFree(capacity, enough))} of ${format(capacity.total)} free`
    : null

const existingFolders = async ({ host }: HostContext): Promise<readonly AbsolutePath[]> =>
  (await Promise.all(FOLDERS.map((path) => host.files.realPath(path).catch(() => null)))).filter(
    (path) => path !== null,
  )

const readHostMounts = async ({ host }: HostContext): Promise<string> => {
  const bytes = await host.files.read(HOST_MOUNTS, 16 * MIB).catch(() => null)
  return new TextDecoder()
    .decode(bytes ?? new Uint8Array())
    .split('\n')
    .filter((line) => !POD_MOUNT.test(line))
    .join('\n')
}

/** Checks that k3s can write to its folders. */
export const checkDisk = async (context: HostContext): Promise<CheckResult> => {
  const mounts = await readHostMounts(context)
  for (const folder of await existingFolders(context)) {
    const options = findMountOfPath(mounts, folder)?.options ?? []
    if (options.includes('ro') || options.includes('emergency_ro'))
      return failed('DiskReadOnly', { subject: folder, graceMs: 0 })
    const evidence = describeShortage((await context.probes.capacity(folder)).bytes, SUFFICIENT_FREE.bytes)
    if (evidence !== null) return failed('DiskFull', { subject: folder, evidence, graceMs: 0 })
  }
  return PASSED
}

/** etcd's default quota. A SQLite datastore of that size is slow, and has stopped being compacted. */
const MAX_SQLITE_BYTES = 2048 * MIB

/** Checks the size and the compaction of a SQLite datastore. `errors` are those that k3s keeps logging. */
export const checkSqlite = async ({ host }: HostContext, errors: readonly string[]): Promise<CheckResult> => {
  const database = await host.files.stat(DATASTORE_PATHS.sqlite)
  if (database === null) return PASSED
  const bytes = database.bytes + ((await host.files.stat(DATASTORE_PATHS.sqliteWal))?.bytes ?? 0)
  const subject = formatBytes(bytes)
  const evidence = errors.find((error) => /^Compact failed/i.test(error))
  if (evidence !== undefined) return failed('CompactionFailing', { subject, evidence })
  return bytes > MAX_SQLITE_BYTES ? failed('DatastoreLarge', { subject }) : PASSED
}

/** A file system without a fixed number of inodes, such as Btrfs, reports a total of 0 and passes. */
export const checkInodes = async (context: HostContext): Promise<CheckResult> => {
  for (const folder of await existingFolders(context)) {
    const { inodes } = await context.probes.capacity(folder)
    const evidence = describeShortage(inodes, SUFFICIENT_FREE.inodes, (count) => `${String(count)} inodes`)
    if (evidence !== null) return failed('InodesExhausted', { subject: folder, evidence, graceMs: 0 })
  }
  return PASSED
}
