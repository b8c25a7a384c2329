import {
  closeSync,
  constants,
  fsyncSync,
  linkSync,
  mkdirSync,
  openSync,
  renameSync,
  rmSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs'
import { dirname } from 'node:path'

/** Replaces a file atomically: a power cut leaves either the old or the new content. */
export const writeDurable = (path: string, text: string, mode: number): void => {
  const tempPath = writeTempFile(path, text, mode)
  renameSync(tempPath, path)
  syncFolder(dirname(path))
}

/**
 * Creates a file atomically, and throws EEXIST if it exists. A power cut leaves either the complete file or
 * none.
 */
export const createDurable = (path: string, text: string, mode: number): void => {
  const tempPath = writeTempFile(path, text, mode)
  try {
    linkSync(tempPath, path)
  } finally {
    unlinkSync(tempPath)
    syncFolder(dirname(path))
  }
}

/** Creates a directory with the given mode. An existing one is left unchanged. */
export const makeFolder = (path: string, mode: number): void => {
  mkdirSync(path, { recursive: true, mode })
}

const writeTempFile = (path: string, text: string, mode: number): string => {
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

const syncFolder = (path: string): void => {
  const folder = openSync(path, constants.O_RDONLY | constants.O_DIRECTORY)
  try {
    fsyncSync(folder)
  } finally {
    closeSync(folder)
  }
}
