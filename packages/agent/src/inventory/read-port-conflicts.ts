import { socketsOnK3sPorts, type SocketOwner, findPortConflicts } from '../core/inventory/port-conflicts.ts'
import type { ListeningSocket } from '../core/parse/linux/proc-sockets.ts'

/** The host queries needed to find out which process uses a port. */
export type PortQueries = {
  readonly sockets: () => Promise<readonly ListeningSocket[]>
  readonly owners: (inodes: ReadonlySet<string>) => Promise<ReadonlyMap<string, SocketOwner>>
  /** Returns true if a k3s that Drover installed is running. */
  readonly ourK3sRuns: () => Promise<boolean>
}

/**
 * Lists the k3s ports that other processes use, formatted by {@link findPortConflicts}. Only sockets that are
 * still open after all queries count. Otherwise Drover's own k3s, exiting between queries, would look like a
 * conflict.
 */
export const readPortConflicts = async ({
  sockets,
  owners,
  ourK3sRuns,
}: PortQueries): Promise<readonly string[]> => {
  const before = socketsOnK3sPorts(await sockets())
  if (before.length === 0) return []
  const socketOwners = await owners(new Set(before.map(({ inode }) => inode)))
  const runs = await ourK3sRuns()
  const open = new Set((await sockets()).map(({ inode }) => inode))
  return findPortConflicts(
    before.filter(({ inode }) => open.has(inode)),
    socketOwners,
    runs,
  )
}
