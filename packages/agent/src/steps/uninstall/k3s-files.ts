import { K3S_LAYOUT } from '@drover/protocol'
import {
  USER_DATA_FOLDERS,
  K3S_FOLDER_CONTENTS,
  isSystemOrHomeFolder,
  k3sEntryMatcher,
} from '../../core/k3s/install/folder-contents.ts'
import { isInsideFolder, K3S_FOLDERS, type RealFolderPaths } from '../../core/k3s/install/leftovers.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { type AbsolutePath, absolutePath, joinPath } from '../../host/path.ts'

/** The files that k3s wrote in its directories, and the user's links, mounts and files, which must stay. */
export type K3sFileScan = { readonly toRemove: readonly AbsolutePath[]; readonly toKeep: readonly string[] }

type ScanState = {
  readonly host: HostReader
  readonly mounts: readonly string[]
  /** The k3s directories that are symlinks. */
  readonly links: readonly string[]
  /** Directories that stay with all their contents. */
  readonly kept: readonly string[]
  readonly toRemove: AbsolutePath[]
  readonly toKeep: string[]
}

/** The k3s directories on this host that a user may have moved elsewhere. */
const relocatableDirs = async (host: HostReader): Promise<readonly AbsolutePath[]> => {
  const server = absolutePath(`${K3S_LAYOUT.data}/server`)
  const rollbackCopies = ((await host.files.list(server)) ?? []).filter((name) => name.startsWith('db.'))
  const known = [
    ...Object.keys(K3S_FOLDER_CONTENTS).filter((place) => !place.includes('*')),
    ...USER_DATA_FOLDERS,
  ]
  return [...known.map(absolutePath), ...rollbackCopies.map((name) => joinPath(server, name))]
}

const linkedDirs = async (host: HostReader): Promise<readonly AbsolutePath[]> => {
  const dirs = await relocatableDirs(host)
  const stats = await Promise.all(dirs.map((path) => host.files.stat(path)))
  return dirs.filter((_, index) => stats[index]?.kind === 'link')
}

/** Resolves the real paths of relocated k3s directories. */
export const readK3sDirLocations = async (host: HostReader): Promise<RealFolderPaths> => {
  const dirs = await relocatableDirs(host)
  const reals = await Promise.all(dirs.map((path) => host.files.realPath(path)))
  return dirs.flatMap((path, index) => {
    const real = reals[index] ?? path
    return real === path ? [] : [[path, real] as const]
  })
}

/** Returns a message for each k3s directory that is a symlink to a system or home directory. */
export const findUnsafeK3sLinks = async (host: HostReader): Promise<readonly string[]> => {
  const passwd = (await host.files.text(absolutePath('/etc/passwd'))) ?? ''
  const links = await linkedDirs(host)
  const targets = await Promise.all(links.map((path) => host.files.realPath(path)))
  return links.flatMap((path, index) => {
    const target = targets[index] ?? null
    return target !== null && isSystemOrHomeFolder(target, passwd)
      ? [`${path} is a link to ${target}, which isn't a folder of k3s alone`]
      : []
  })
}

/** Selects only the entries that k3s is known to write in this directory. All others stay. */
const scanByName = async (scan: ScanState, folder: AbsolutePath): Promise<void> => {
  const isWritten = k3sEntryMatcher(folder) ?? (() => false)
  for (const name of (await scan.host.files.list(folder)) ?? []) {
    const path = joinPath(folder, name)
    if (isWritten(name)) await scanPath(scan, path, true)
    else if (name !== 'lost+found') scan.toKeep.push(path)
  }
}

const scanLink = async (scan: ScanState, path: AbsolutePath): Promise<void> => {
  // Only follow symlinks that replace a k3s directory, not k3s's own, such as data/current.
  if (scan.links.includes(path)) await scanByName(scan, path)
  if (path in K3S_FOLDER_CONTENTS) scan.toKeep.push(path)
  else scan.toRemove.push(path)
}

const scanChildren = async (scan: ScanState, path: AbsolutePath, isShared: boolean): Promise<void> => {
  for (const name of (await scan.host.files.list(path)) ?? [])
    if (name !== 'lost+found') await scanPath(scan, joinPath(path, name), isShared)
}

const scanMount = async (scan: ScanState, path: AbsolutePath, isShared: boolean): Promise<void> => {
  scan.toKeep.push(path)
  if (k3sEntryMatcher(path) !== null) await scanChildren(scan, path, isShared)
}

const scanFolder = async (scan: ScanState, path: AbsolutePath, isShared: boolean): Promise<void> => {
  const { host, mounts, links, kept, toRemove } = scan
  const real = (await host.files.realPath(path)) ?? path
  if (mounts.includes(real)) return scanMount(scan, path, isShared)
  const isEmpty = (await host.files.list(path))?.length === 0
  if (isShared && !isEmpty && k3sEntryMatcher(path) !== null) return scanByName(scan, path)
  const containsKeptPath =
    mounts.some((point) => isInsideFolder(point, real)) ||
    [...links, ...kept].some((inner) => isInsideFolder(inner, path))
  if (containsKeptPath) await scanChildren(scan, path, isShared)
  else toRemove.push(path)
}

const isUserManaged = async ({ host, mounts }: ScanState, path: AbsolutePath): Promise<boolean> => {
  if (!USER_DATA_FOLDERS.includes(path)) return false
  return (
    (await host.files.readLink(path)) !== null || mounts.includes((await host.files.realPath(path)) ?? '')
  )
}

/**
 * Sorts a path into files to remove and files to keep. `isShared` is true behind a symlink, where the user's
 * files may be mixed with k3s's.
 */
const scanPath = async (scan: ScanState, path: AbsolutePath, isShared: boolean): Promise<void> => {
  const stat = await scan.host.files.stat(path)
  if (stat === null) return
  if (scan.kept.includes(path) || (await isUserManaged(scan, path))) scan.toKeep.push(path)
  else if (stat.kind === 'link') await scanLink(scan, path)
  else if (stat.kind === 'folder') await scanFolder(scan, path, isShared)
  else scan.toRemove.push(path)
}

/** Scans k3s directories, by default all of them, without changing anything. */
export const scanK3sFiles = async (
  host: HostReader,
  folders: readonly string[] = K3S_FOLDERS,
  kept: readonly string[] = [],
): Promise<K3sFileScan> => {
  const scan = {
    host,
    mounts: await host.kernel.mounts(),
    links: await linkedDirs(host),
    kept,
    toRemove: [],
    toKeep: [],
  }
  for (const folder of folders) await scanPath(scan, absolutePath(folder), false)
  return scan
}

/**
 * The max number of scan-and-remove passes. Several are needed, because removing files can leave their parent
 * directories empty.
 */
const MAX_PASSES = 8

/**
 * Removes the files that k3s wrote in its directories and returns their paths. Mounts, symlinks, the user's
 * files and the `kept` directories stay.
 */
export const removeK3sFiles = async (
  host: HostWriter,
  folders: readonly string[] = K3S_FOLDERS,
  kept: readonly string[] = [],
): Promise<readonly string[]> => {
  const removed: string[] = []
  for (let round = 0; round < MAX_PASSES; round += 1) {
    const { toRemove } = await scanK3sFiles(host, folders, kept)
    if (toRemove.length === 0) break
    for (const path of toRemove) await host.files.removeTree(path)
    removed.push(...toRemove)
  }
  return removed
}
