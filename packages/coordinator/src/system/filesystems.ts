import { readFile, realpath } from 'node:fs/promises'
import { findMountOfPath } from '@drover/protocol/systems'

/**
 * The file systems whose data is on another machine. FUSE also serves local disks, such as NTFS and mergerfs,
 * and a virtual machine's shared folder is on its own hardware, so each one that counts is named.
 */
const NETWORK_FILESYSTEM =
  /^(?:nfs4?|cifs|smb3|ceph|lustre|beegfs|afs|fuse\.(?:sshfs|rclone|s3fs|gcsfuse|geesefs|glusterfs|ceph-fuse|juicefs|seaweedfs))$/

export const isNetworkFilesystem = (filesystem: string | null): boolean =>
  NETWORK_FILESYSTEM.test(filesystem ?? '')

/** Returns the type of the mount that contains a path, such as `ext4`, or null if the system doesn't say. */
export const readFilesystemOf = async (path: string): Promise<string | null> => {
  const real = await realpath(path)
  const mountinfo = await readFile('/proc/self/mountinfo', 'utf8').catch(() => '')
  return findMountOfPath(mountinfo, real)?.filesystem ?? null
}
