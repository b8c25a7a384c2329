import type { K3sConfig } from '@drover/protocol'
import {
  comparableDigest,
  componentConfigFolderOf,
  fileDestinationError,
  type FoundFiles,
  K3S_CONFIG_FOLDER,
  kubeletSettingsIn,
  SECRET_OPTIONS_PATH,
  standardPathOf,
} from '@drover/protocol/files'
import { type AbsolutePath, absolutePath, joinPath } from '../../host/path.ts'
import { isNewerThanK3sStart, readSmallFile } from '../../host/read/spec-files.ts'
import type { CollectorContext } from '../collector.ts'
import { readServiceFlags } from '../../host/read/k3s-settings.ts'
import { unitFileOf } from '../../host/read/k3s-markers.ts'

type Host = CollectorContext['host']
type Entry = FoundFiles['files'][string]

const MAX_ENTRIES = 150
const MAX_PATH_LENGTH = 400

/** Returns the files and links below a folder, or null if there are too many to report. */
const listTree = async (host: Host, root: AbsolutePath): Promise<readonly AbsolutePath[] | null> => {
  const folders = [root]
  const found: AbsolutePath[] = []
  for (const folder of folders) {
    for (const name of (await host.files.list(folder)) ?? []) {
      const path = joinPath(folder, name)
      if (found.length + folders.length > MAX_ENTRIES || path.length > MAX_PATH_LENGTH) return null
      ;((await host.files.stat(path))?.kind === 'folder' ? folders : found).push(path)
    }
  }
  return found
}

const kubeletPartOf = (text: string): Pick<Entry, 'kubelet'> => {
  const kubelet = text.includes('KubeletConfiguration') ? kubeletSettingsIn(text) : []
  return kubelet.length === 0 ? {} : { kubelet }
}

/** Only files that a spec could replace are read. */
const describe = async (host: Host, path: AbsolutePath, config: K3sConfig): Promise<Entry> => {
  if ((await host.files.stat(path))?.kind === 'link') return { link: true }
  const isReplaceable = path === SECRET_OPTIONS_PATH || fileDestinationError(path, config) === undefined
  const text = isReplaceable ? await readSmallFile(host, path) : null
  const match = text === null ? null : comparableDigest(path, text)
  if (match === null) return {}
  return {
    match,
    ...((await isNewerThanK3sStart(host, path)) ? { unread: true } : {}),
    ...kubeletPartOf(text ?? ''),
  }
}

/** The standard data folder isn't a link to an existing k3s's `data-dir` until that k3s is adopted. */
const readDataFolder = async ({ host, data }: CollectorContext): Promise<string> => {
  const role = (await host.files.has(unitFileOf('agent'))) ? 'agent' : 'server'
  const flags = await readServiceFlags(host, role)
  return flags.findLast(([name, value]) => name === 'data-dir' && value.startsWith('/'))?.[1] ?? data
}

/** Lists what is in the folders where a spec's files go. */
export const readFoundFiles = async (context: CollectorContext): Promise<FoundFiles> => {
  const { host } = context
  const config = { 'data-dir': await readDataFolder(context) }
  const folders: string[] = []
  const entries: [string, Entry][] = []
  for (const folder of [K3S_CONFIG_FOLDER, componentConfigFolderOf(config)]) {
    const paths = await listTree(host, absolutePath(folder))
    if (paths !== null) folders.push(standardPathOf(`${folder}/`, config).slice(0, -1))
    for (const path of paths ?? [])
      entries.push([standardPathOf(path, config), await describe(host, path, config)])
  }
  return { folders, files: Object.fromEntries(entries) }
}
