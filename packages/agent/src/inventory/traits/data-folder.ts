import { readdir, readlink, stat } from 'node:fs/promises'
import { basename, join } from 'node:path'
import type { HostTraits } from '@drover/protocol'
import { MIB } from '../../core/disk-space.ts'
import type { CollectorContext } from '../collector.ts'
import { readText } from '../read-files.ts'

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

/** The manifests that k3s bundles and rewrites each time it starts as a server. */
const PACKAGED_MANIFESTS = [
  'ccm.yaml',
  'coredns.yaml',
  'local-storage.yaml',
  'metrics-server/aggregated-metrics-reader.yaml',
  'metrics-server/auth-delegator.yaml',
  'metrics-server/auth-reader.yaml',
  'metrics-server/metrics-apiservice.yaml',
  'metrics-server/metrics-server-deployment.yaml',
  'metrics-server/metrics-server-service.yaml',
  'metrics-server/resource-reader.yaml',
  'rolebindings.yaml',
  'runtimes.yaml',
  'traefik.yaml',
]

/**
 * k3s writes all its bundled manifests within this time, even on a slow disk. A manifest modified more than
 * this before or after the others counts as edited.
 */
const WRITE_WINDOW_MS = 10_000

const modifiedTimeOf = async (path: string): Promise<number | null> =>
  stat(path).then(
    ({ mtimeMs }) => mtimeMs,
    () => null,
  )

/**
 * Lists the bundled manifests that were edited since k3s wrote them. The median modification time stands in
 * for k3s's start, so a wrong clock doesn't matter. Manifests with a `.skip` file are unused and ignored.
 */
export const readEditedManifests = async ({ data }: CollectorContext): Promise<string[]> => {
  const folder = join(data, 'server/manifests')
  const read = await Promise.all(
    PACKAGED_MANIFESTS.map(async (name) => ({ name, at: await modifiedTimeOf(join(folder, name)) })),
  )
  const found = read.flatMap(({ name, at }) => (at === null ? [] : [{ name, at }]))
  const started = found.map(({ at }) => at).toSorted((a, b) => a - b)[Math.floor(found.length / 2)] ?? 0
  const others = found.filter(({ at }) => Math.abs(at - started) > WRITE_WINDOW_MS)
  const skipped = await Promise.all(others.map(({ name }) => modifiedTimeOf(join(folder, `${name}.skip`))))
  return others.filter((_, index) => skipped[index] === null).map(({ name }) => name)
}

const TEMPLATE_NAMES = ['config.toml.tmpl', 'config-v3.toml.tmpl']
/** Matches a path inside the folder that one specific k3s release unpacked into. */
const RELEASE_PATH_PATTERN = /\/data\/[0-9a-f]{64}\//

/**
 * Lists containerd config templates that hard-code one k3s release's folder, because they were copied from
 * generated config. After an upgrade they point at the old release.
 */
export const findReleasePinnedTemplates = async ({ data }: CollectorContext): Promise<string[]> => {
  const paths = TEMPLATE_NAMES.map((name) => join(data, 'agent/etc/containerd', name))
  const texts = await Promise.all(paths.map((path) => readText(path)))
  return paths.filter((_, at) => RELEASE_PATH_PATTERN.test(texts[at] ?? ''))
}

/**
 * Matches the folder of a local-path volume, which is named after its UID, namespace and
 * PersistentVolumeClaim.
 */
const VOLUME_FOLDER_PATTERN = /^(pvc-[0-9a-f-]{36})_([^_]+)_(.+)$/
const MAX_VOLUME_NAMES = 32

const isNonEmpty = async (folder: string): Promise<boolean> => (await readdir(folder)).length > 0

/** Drover's own folders for backups, restores and moves. No pod uses them. */
const STAGING_FOLDER = /^\.(?:shadow-|restore-|move_|discarded-)/

const claimOf = (folder: string): string => folder.replace(VOLUME_FOLDER_PATTERN, '$2/$3').slice(0, 200)

/**
 * After a restore, one PersistentVolumeClaim can have several folders. Their names then also include the
 * PersistentVolume.
 */
const volumeNamesOf = (folders: readonly string[]): readonly string[] =>
  [...Map.groupBy(folders, claimOf)].flatMap(([claim, group]) =>
    group.length === 1
      ? [claim]
      : group.map(
          (folder) => `${claim.slice(0, 150)} (${folder.replace(VOLUME_FOLDER_PATTERN, '$1').slice(0, 40)})`,
        ),
  )

/**
 * Lists the local-path volumes whose data would be lost with this host's k3s. Folders named by a custom path
 * pattern count too, but empty folders don't.
 */
export const readLocalPathVolumes = async ({
  data,
}: CollectorContext): Promise<NonNullable<HostTraits['volumes']>> => {
  const storage = join(data, 'storage')
  const entries = await readdir(storage, { withFileTypes: true }).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return []
    throw error
  })
  const folders = entries
    .filter((entry) => entry.isDirectory() && !STAGING_FOLDER.test(entry.name))
    .map(({ name }) => name)
  const filled = await Promise.all(folders.map((folder) => isNonEmpty(join(storage, folder))))
  const names = volumeNamesOf(folders.filter((_, at) => filled[at]))
  return { count: names.length, names: names.toSorted().slice(0, MAX_VOLUME_NAMES) }
}
