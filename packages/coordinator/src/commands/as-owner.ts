import { statSync } from 'node:fs'

/**
 * When running as root, does file work as the folder's owner. Otherwise a user who can write to the folder
 * could trick root into touching other files.
 */
export const runAsOwnerOf = <T>(root: string, work: () => T): T => {
  const { uid, gid } = statSync(root)
  const { seteuid, setegid } = process
  if (process.geteuid?.() !== 0 || uid === 0 || seteuid === undefined || setegid === undefined) return work()
  setegid(gid)
  seteuid(uid)
  try {
    return work()
  } finally {
    seteuid(0)
    setegid(0)
  }
}
