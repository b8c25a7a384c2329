import { hash } from 'node:crypto'
import { HOST_COPY_LAYOUT } from '@drover/protocol'
import { inBinFolder } from '@drover/protocol/systems'
import type { HostReader } from '../host.ts'
import { type AbsolutePath, absolutePath, joinPath } from '../path.ts'

export const COPY_PATHS = {
  copies: absolutePath(HOST_COPY_LAYOUT.copies),
  releases: absolutePath(HOST_COPY_LAYOUT.releases),
  release: absolutePath(HOST_COPY_LAYOUT.release),
} as const

export const recoveryCommandPath = ({ files }: HostReader): AbsolutePath =>
  absolutePath(inBinFolder(HOST_COPY_LAYOUT.command, files.binFolder(['drover-coordinator'])))

export type StoredFile = { readonly path: AbsolutePath; readonly bytes: number; readonly modifiedMs: number }

/** Lists the regular files below a folder, except hidden ones, which are unfinished. */
export const listFilesBelow = async (host: HostReader, folder: AbsolutePath): Promise<StoredFile[]> => {
  const files: StoredFile[] = []
  for (const name of (await host.files.list(folder)) ?? []) {
    const path = joinPath(folder, name)
    const stat = name.startsWith('.') ? null : await host.files.stat(path)
    if (stat?.kind === 'file') files.push({ path, bytes: stat.bytes, modifiedMs: stat.modifiedMs })
    else if (stat?.kind === 'folder') files.push(...(await listFilesBelow(host, path)))
  }
  return files
}

/**
 * True if npm has installed the real `drover-coordinator` in /usr/bin. A recovery script in /usr/local/bin
 * would hide that command.
 */
export const hasSystemCommand = async (host: HostReader): Promise<boolean> =>
  (await host.files.realPath(absolutePath('/usr/bin/drover-coordinator'))) !== null

/** Returns the id of the stored release, or null if there is none or no command to install it. */
export const readStoredReleaseId = async (host: HostReader): Promise<string | null> => {
  const id = await host.files.readLink(COPY_PATHS.release)
  if (id === null || !/^[0-9a-f]{64}$/.test(id)) return null
  return (await host.files.has(recoveryCommandPath(host))) || (await hasSystemCommand(host)) ? id : null
}

/** Returns a short text that changes with the stored copies and release, without reading their contents. */
export const readCopiesFingerprint = async (host: HostReader): Promise<string | null> => {
  const files = await listFilesBelow(host, COPY_PATHS.copies)
  const release = await readStoredReleaseId(host)
  if (files.length === 0 && release === null) return null
  return hash('sha256', JSON.stringify([files, release])).slice(0, 16)
}
