// In a pod's folder, any path may become a symlink or a device between two system calls. So each path component
// is resolved separately, relative to its open parent folder. Node has no openat, but paths under /proc/self/fd
// have the same effect.
import { closeSync, constants, fstatSync, openSync } from 'node:fs'

/**
 * A flag that gets a descriptor for a file without opening its content. Node doesn't export the flag, whose
 * value is the same on x64 and arm64.
 */
const O_PATH = 0o10_000_000

export const pathOf = (descriptor: number): string => `/proc/self/fd/${String(descriptor)}`

/** File names are read as Latin-1, which preserves names that aren't valid UTF-8. */
export const pathIn = (folder: number, name: string): Buffer =>
  Buffer.from(`${pathOf(folder)}/${name}`, 'latin1')

export const openFolder = (path: string | Buffer): number =>
  openSync(path, O_PATH | constants.O_NOFOLLOW | constants.O_DIRECTORY)

/** Opens a file for reading. Returns null if it is anything but a regular file. */
export const openRegularFile = (path: Buffer): number | null => {
  const handle = openSync(path, O_PATH | constants.O_NOFOLLOW)
  try {
    // Without O_NONBLOCK, another process's lease on the file would delay the open.
    return fstatSync(handle).isFile()
      ? openSync(pathOf(handle), constants.O_RDONLY | constants.O_NONBLOCK)
      : null
  } finally {
    closeSync(handle)
  }
}
