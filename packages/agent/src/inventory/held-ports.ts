import { k3sSockets, type Owner, usedPorts } from '../core/inventory/used-ports.ts'
import type { Socket } from '../core/parse/proc-sockets.ts'

/** The host queries needed to find out which process uses a port. */
export type PortLooks = {
  readonly sockets: () => Promise<readonly Socket[]>
  readonly owners: (inodes: ReadonlySet<string>) => Promise<ReadonlyMap<string, Owner>>
  /** Returns true if a k3s that Drover installed is running. */
  readonly ourK3sRuns: () => Promise<boolean>
}

/**
 * Lists the k3s ports that other processes use, formatted by {@link findPortConflicts}. Only sockets that are
 * still open after all queries count. Otherwise Drover's own k3s, exiting between queries, would look like a
 * conflict.
 */
export const heldPorts = async ({ sockets, owners, ourK3sRuns }: PortLooks): Promise<readonly string[]> => {
  const before = k3sSockets(await sockets())
  if (before.length === 0) return []
  const holders = await owners(new Set(before.map(({ inode }) => inode)))
  const runs = await ourK3sRuns()
  const open = new Set((await sockets()).map(({ inode }) => inode))
  return usedPorts(
    before.filter(({ inode }) => open.has(inode)),
    holders,
    runs,
  )
}
