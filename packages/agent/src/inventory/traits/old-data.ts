import { readdir, readlink, stat } from 'node:fs/promises'
import { basename, join } from 'node:path'
import type { HostTraits } from '@drover/protocol'
import { MIB } from '../../core/disk-space.ts'
import type { CollectorContext } from '../collector.ts'
import { readText } from '../read-text.ts'

type OldData = NonNullable<HostTraits['oldData']>

/**
 * Matches the name of a folder that a k3s release unpacked into. Each release has its own, and k3s never
 * deletes them.
 */
const RELEASE = /^[0-9a-f]{64}$/
const MAX_RELEASES = 8

const namesIn = (folder: string): Promise<string[]> => readdir(folder).catch(() => [])

const sizeOf = async (path: string): Promise<number> => (await stat(path).catch(() => null))?.size ?? 0

/** Returns the total size of the files in a folder, tolerating files that disappear meanwhile. */
const bytesIn = async (folder: string): Promise<number> => {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true }).catch(() => [])
  const files = entries.filter((entry) => entry.isFile())
  const sizes = await Promise.all(files.map((file) => sizeOf(join(file.parentPath, file.name))))
  return sizes.reduce((sum, size) => sum + size, 0)
}

const totalMb = async (folder: string, names: readonly string[]): Promise<number> => {
  const sizes = await Promise.all(names.map((name) => bytesIn(join(folder, name))))
  return Math.floor(sizes.reduce((sum, size) => sum + size, 0) / MIB)
}

/** Returns the total size in MB of the subfolders whose name matches. */
const mbOf = async (folder: string, name: RegExp): Promise<number> => {
  const found = (await namesIn(folder)).filter((one) => name.test(one))
  return totalMb(folder, found)
}

/**
 * Lists the executables of running processes. Containers keep using the shim of the k3s release that started
 * them.
 */
const readRunningExecutables = async (): Promise<readonly string[]> => {
  const pids = (await readdir('/proc')).filter((name) => /^\d+$/.test(name))
  return Promise.all(pids.map((pid) => readlink(`/proc/${pid}/exe`).catch(() => '')))
}

/** Finds unpacked k3s releases that can be deleted: not current, not previous and not in use. */
const readUnusedReleases = async (data: string): Promise<OldData['releases']> => {
  const folder = join(data, 'data')
  const links = await Promise.all(
    ['current', 'previous'].map((name) => readlink(join(folder, name)).catch(() => '')),
  )
  const settings = (await readText(join(data, 'agent/etc/containerd/config.toml'))) ?? ''
  const others = (await namesIn(folder)).filter(
    (name) => RELEASE.test(name) && !links.map((link) => basename(link)).includes(name),
  )
  const running = others.length === 0 ? [] : await readRunningExecutables()
  const unused = others.filter(
    (name) => !settings.includes(name) && !running.some((program) => program.includes(`/${name}/`)),
  )
  const named = unused.toSorted().slice(0, MAX_RELEASES)
  return { mb: await totalMb(folder, named), folders: named }
}

/** Measures the disk space that k3s uses for old releases, old etcd data, old certificates and image blobs. */
export const readOldK3sData = async ({ data }: CollectorContext): Promise<OldData> => ({
  releases: await readUnusedReleases(data),
  etcdMb: await mbOf(join(data, 'server/db'), /^etcd-old-\d+$/),
  certificatesMb:
    (await mbOf(join(data, 'server'), /^tls-\d+$/)) + (await mbOf(join(data, 'agent'), /^tls-\d+$/)),
  imagesMb: await mbOf(join(data, 'agent/containerd/io.containerd.content.v1.content'), /^blobs$/),
})
