import { MOUNT_DROP_INS } from '@drover/protocol/systems'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { type AbsolutePath, absolutePath, parentFolderOf } from '../../host/path.ts'
import { readFileRecord, recordedPathsOf } from '../../host/read/spec-files.ts'
import { DATA_LINK, KUBELET_LINK } from '../../host/read/k3s-folders.ts'
import { HOST_PATHS } from '../../host/read/k3s-markers.ts'

/** The folders between a file and the allowed folder that contains it, deepest first. */
const innerFoldersOf = (path: AbsolutePath): readonly AbsolutePath[] => {
  const folder = parentFolderOf(path)
  return /^\/(?:etc\/rancher\/k3s)?$|\/agent\/etc$/.test(folder) ? [] : [folder, ...innerFoldersOf(folder)]
}

/**
 * True if the path is a regular file, reached only through real folders. If someone has put a link or a
 * folder in the way, the path no longer leads to Drover's file.
 */
export const isPlainFile = async (host: HostReader, path: AbsolutePath): Promise<boolean> => {
  for (const folder of innerFoldersOf(path).toReversed())
    if ((await host.files.stat(folder))?.kind !== 'folder') return false
  return (await host.files.stat(path))?.kind === 'file'
}

/** Removes one of the spec's files, and the folders that this leaves empty. Returns false if it wasn't there. */
export const removeSpecFile = async (host: HostWriter, path: AbsolutePath): Promise<boolean> => {
  if (!(await isPlainFile(host, path))) return false
  await host.files.remove(path)
  for (const folder of innerFoldersOf(path)) await host.files.removeEmpty(folder)
  return true
}

/** Removes all of the spec's files, and returns their paths. */
export const removeSpecFiles = async (host: HostWriter): Promise<readonly string[]> => {
  const removed: string[] = []
  for (const path of recordedPathsOf(await readFileRecord(host)))
    if (await removeSpecFile(host, path)) removed.push(path)
  return removed
}

/** Removes the links and drop-ins of `folders.link`. The folders stay, with whatever is in them. */
export const unlinkFolders = async ({ files }: HostWriter): Promise<void> => {
  const data = await files.readLink(DATA_LINK)
  if (data !== null && (await files.readLink(HOST_PATHS.data)) === data) await files.remove(HOST_PATHS.data)
  for (const path of [...MOUNT_DROP_INS.map(absolutePath), KUBELET_LINK, DATA_LINK]) {
    if (!(await files.has(path))) continue
    await files.remove(path)
    if (path.endsWith('.conf')) await files.removeEmpty(parentFolderOf(path))
  }
}

/**
 * After a wipe, removes the linked folders if they are empty, and then the links. The kubelet's folder goes
 * first, because it may be inside the data folder.
 */
export const removeLinkedFolders = async (host: HostWriter): Promise<void> => {
  const targets = await Promise.all([KUBELET_LINK, DATA_LINK].map((link) => host.files.readLink(link)))
  for (const folder of targets) if (folder !== null) await host.files.removeEmpty(absolutePath(folder))
  await unlinkFolders(host)
}
