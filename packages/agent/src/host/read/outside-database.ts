// Finds a database that a container keeps outside its claims, as when a claim is mounted at the wrong path.
import { posix } from 'node:path'
import { findMountOfPath, findMountsOfFolder } from '@drover/protocol/systems'
import { podFreezerOf } from '../../core/linux/pod-freezer.ts'
import type { HostReader } from '../host.ts'
import { absolutePath } from '../path.ts'
import { databaseNamedBy } from './database-files.ts'

type Host = Pick<HostReader, 'files'>
type OutsideDatabase = { readonly database: string; readonly folder: string }

/** An emptyDir, or the folder for an image's VOLUME. */
const TEMPORARY_VOLUME = /kubernetes\.io~empty-dir|io\.containerd\.grpc\.v1\.cri\/containers/
/** Nobody expects a file in these folders to last. */
const SCRATCH_FOLDER = /^\/(?:dev|run|var\/run)\/|\/(?:tmp|temp|\.?cache)\//i
/** O_WRONLY or O_RDWR. */
const OPEN_FOR_WRITING = /^flags:\s*\d*[1256]$/m

const inProc = (path: string) => absolutePath(`/proc/${path}`)

const endsWithPod = (mountinfo: string, path: string): boolean => {
  const mount = findMountOfPath(mountinfo, path)
  return (
    mount !== null &&
    (mount.point === '/' || mount.filesystem === 'tmpfs' || TEMPORARY_VOLUME.test(mount.root))
  )
}

/** PostgreSQL keeps no telling file open, but works in its data folder. */
const listDatabaseFiles = async ({ files }: Host, pid: string): Promise<readonly string[]> => {
  const paths = (await files.has(inProc(`${pid}/cwd/PG_VERSION`)))
    ? [`${(await files.readLink(inProc(`${pid}/cwd`))) ?? ''}/PG_VERSION`]
    : []
  for (const descriptor of (await files.list(inProc(`${pid}/fd`))) ?? []) {
    const path = (await files.readLink(inProc(`${pid}/fd/${descriptor}`)).catch(() => null)) ?? ''
    if (databaseNamedBy(posix.basename(path)) === null) continue
    if (OPEN_FOR_WRITING.test((await files.text(inProc(`${pid}/fdinfo/${descriptor}`))) ?? ''))
      paths.push(path)
  }
  return paths
}

/** Looks at the containers of these pods that mount one of the volumes. A sidecar's own files don't count. */
export const findOutsideDatabase = async (
  host: Host,
  pods: readonly string[],
  volumes: readonly string[],
): Promise<OutsideDatabase | undefined> => {
  const textOf = async (path: string): Promise<string> => (await host.files.text(inProc(path))) ?? ''
  const own = await textOf('self/mountinfo')
  const findIn = async (pid: string): Promise<string | undefined> => {
    if (!pods.includes(podFreezerOf(await textOf(`${pid}/cgroup`))?.pod ?? '')) return undefined
    const mountinfo = await textOf(`${pid}/mountinfo`)
    if (volumes.every((volume) => findMountsOfFolder(mountinfo, own, volume).length === 0)) return undefined
    const paths = await listDatabaseFiles(host, pid)
    return paths.find((path) => !SCRATCH_FOLDER.test(path) && endsWithPod(mountinfo, path))
  }
  for (const pid of ((await host.files.list(absolutePath('/proc'))) ?? []).filter((name) =>
    /^\d+$/.test(name),
  )) {
    // A process may end at any moment.
    const path = (await findIn(pid).catch(() => undefined)) ?? ''
    const database = databaseNamedBy(posix.basename(path))
    if (database !== null) return { database, folder: posix.dirname(path).slice(0, 400) }
  }
  return undefined
}
