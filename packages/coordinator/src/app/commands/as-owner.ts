import { statSync } from 'node:fs'

/** When running as root, switches to the folder's owner. Returns the function that switches back. */
const becomeOwnerOf = (root: string): (() => void) => {
  const { uid, gid } = statSync(root)
  const { seteuid, setegid } = process
  if (process.geteuid?.() !== 0 || uid === 0 || seteuid === undefined || setegid === undefined)
    return () => undefined
  setegid(gid)
  seteuid(uid)
  return () => {
    seteuid(0)
    setegid(0)
  }
}

/**
 * When running as root, does file work as the folder's owner. Otherwise a user who can write to the folder
 * could trick root into touching other files.
 */
export const runAsOwnerOf = <T>(root: string, work: () => T): T => {
  const switchBack = becomeOwnerOf(root)
  try {
    return work()
  } finally {
    switchBack()
  }
}

/** The whole process changes its user, so nothing else may run meanwhile. */
export const runAsOwnerOfAsync = <T>(root: string, work: () => Promise<T>): Promise<T> => {
  const switchBack = becomeOwnerOf(root)
  return work().finally(switchBack)
}
