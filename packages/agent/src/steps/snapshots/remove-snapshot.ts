import type { HostWriter } from '../../host/host.ts'
import { snapshotMetaFile, snapshotBytes, snapshotFolder } from '../../host/read/snapshots.ts'

/**
 * Removes a snapshot and returns the size of its file. meta.json goes first, so that a crash can't leave
 * something that looks complete.
 */
export const removeSnapshot = async (host: HostWriter, name: string): Promise<number> => {
  const bytes = await snapshotBytes(host, name)
  await host.files.remove(snapshotMetaFile(name))
  await host.files.removeTree(snapshotFolder(name))
  return bytes
}
