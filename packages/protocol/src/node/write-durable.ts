import {
  closeSync,
  constants,
  fsyncSync,
  linkSync,
  openSync,
  renameSync,
  rmSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs'
import { dirname } from 'node:path'
import { open } from 'node:fs/promises'

/** Replaces a file atomically: a power cut leaves either the old or the new content. */
export const writeFileDurably = (path: string, text: string | Uint8Array, mode = 0o600): void => {
  const tempPath = writeTempFile(path, text, mode)
  renameSync(tempPath, path)
  fsyncFolderSync(dirname(path))
}

/**
 * Creates a file atomically, and throws EEXIST if it exists. A power cut leaves either the complete file or
 * none.
 */
export const createFileDurably = (path: string, text: string | Uint8Array, mode: number): void => {
  const tempPath = writeTempFile(path, text, mode)
  try {
    linkSync(tempPath, path)
  } finally {
    unlinkSync(tempPath)
    fsyncFolderSync(dirname(path))
  }
}

const writeTempFile = (path: string, text: string | Uint8Array, mode: number): string => {
  const tempPath = `${path}.new`
  rmSync(tempPath, { force: true })
  const file = openSync(
    tempPath,
    constants.O_WRONLY | constants.O_CREAT | constants.O_EXCL | constants.O_NOFOLLOW,
    mode,
  )
  try {
    // Not writeSync, which may write only part of the data without an error, for example on a full disk.
    writeFileSync(file, text)
    fsyncSync(file)
  } catch (error) {
    rmSync(tempPath, { force: true })
    throw error
  } finally {
    closeSync(file)
  }
  return tempPath
}

/** Makes changes to the entries of a folder durable. */
export const fsyncFolderSync = (path: string): void => {
  const folder = openSync(path, constants.O_RDONLY | constants.O_DIRECTORY)
  try {
    fsyncSync(folder)
  } finally {
    closeSync(folder)
  }
}

/** Makes the content of a file, or the entries of a folder, durable. */
export const fsyncPath = async (path: string): Promise<void> => {
  await using handle = await open(path, 'r')
  await handle.sync()
}
