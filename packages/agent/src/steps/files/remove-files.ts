import type { HostReader, HostWriter } from '../../host/host.ts'
import { type AbsolutePath, parentFolderOf } from '../../host/path.ts'
import { readFileRecord, recordedPathsOf } from '../../host/read/spec-files.ts'

/** The folders between a file and the allowed folder that contains it, deepest first. */
const innerFoldersOf = (path: AbsolutePath): readonly AbsolutePath[] => {
  const folder = parentFolderOf(path)
  return /^\/(?:etc\/rancher\/k3s)?$|\/agent\/etc$/.test(folder) ? [] : [folder, ...innerFoldersOf(folder)]
}

/** False if someone has put a link or a folder in the way, so that the path leads to something of theirs. */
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
