import { closeSync, lstatSync, readlinkSync, readSync } from 'node:fs'
import { opendir } from 'node:fs/promises'
import type { FoundFile } from '../files.ts'
import { createMappingCheck } from './mapped-files.ts'
import { openFolder, openRegularFile, pathIn, pathOf } from './untrusted-paths.ts'

type Limits = { reads: number; depth: number }
const LIMITS: Readonly<Limits> = { reads: 20_000, depth: 200 }

type Search = {
  readonly identify: (file: FoundFile) => string | null
  readonly left: Limits
  readonly isMapped: ReturnType<typeof createMappingCheck>
}

const readStart = (path: Buffer, bytes: number): string => {
  const file = openRegularFile(path)
  if (file === null) return ''
  try {
    const buffer = Buffer.alloc(bytes)
    return buffer.toString('latin1', 0, readSync(file, buffer))
  } finally {
    closeSync(file)
  }
}

/** An open folder, with the names that lead to it. */
type Folder = { readonly descriptor: number; readonly names: readonly string[] }

const identifyFile = ({ identify, left, isMapped }: Search, folder: Folder, name: string): string | null => {
  const path = pathIn(folder.descriptor, name)
  try {
    const stats = lstatSync(path)
    const { size, blocks, nlink, ctimeMs } = stats
    return identify({
      name,
      path: [...folder.names, name].join('/'),
      bytes: size,
      storedBytes: Math.min(size, blocks * 512) / Math.max(1, nlink),
      changedMs: ctimeMs,
      isMapped: () => isMapped(pathOf(folder.descriptor), stats),
      readStart: (bytes) => ((left.reads -= 1) < 0 ? '' : readStart(path, bytes)),
    })
  } catch {
    return null
  }
}

const inFolder = async (
  path: string | Buffer,
  work: (folder: number) => Promise<string | null>,
): Promise<string | null> => {
  let folder: number | undefined
  try {
    folder = openFolder(path)
    return await work(folder)
  } catch {
    return null
  } finally {
    if (folder !== undefined) closeSync(folder)
  }
}

/** A folder's own files come first, so that a huge subfolder can't hide them. */
const searchFolder = async (search: Search, folder: Folder): Promise<string | null> => {
  const { left } = search
  const { descriptor, names } = folder
  const subfolders: string[] = []
  for await (const entry of await opendir(pathOf(descriptor), { encoding: 'latin1', bufferSize: 256 })) {
    const found = entry.isFile() ? identifyFile(search, folder, entry.name) : null
    if (found !== null) return found
    if (entry.isDirectory() && names.length < left.depth) subfolders.push(entry.name)
  }
  for (const name of subfolders) {
    const found = await inFolder(pathIn(descriptor, name), (inner) =>
      searchFolder(search, { descriptor: inner, names: [...names, name] }),
    )
    if (found !== null) return found
  }
  return null
}

/** Implements `files.search`. */
export const searchFiles = (
  path: string,
  identify: Search['identify'],
  limits = LIMITS,
): Promise<string | null> =>
  inFolder(path, async (folder) =>
    readlinkSync(pathOf(folder)) === path
      ? searchFolder(
          { identify, left: { ...limits }, isMapped: createMappingCheck() },
          { descriptor: folder, names: [] },
        )
      : null,
  )
