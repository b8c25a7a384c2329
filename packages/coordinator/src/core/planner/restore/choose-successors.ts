// Decides which new host takes which lost host's place.
import type { Role } from '@drover/protocol'

type Machine = { readonly name: string; readonly hostname: string }

/** `reinstalled` is the free host that is known to be this machine. */
type LostMember<H> = { readonly host: H; readonly role: Role; readonly reinstalled: H | undefined }

/** A successor with the lost host's hostname takes over its name. */
export type Succession<H> = {
  readonly host: H
  readonly role: Role
  readonly successor: H | undefined
  readonly takesName: boolean
}

/**
 * Pairs hosts by their hostnames, and then in order, servers first. Returns also the hosts that are left
 * over.
 */
export const pairSuccessors = <H extends Machine>(
  lost: readonly LostMember<H>[],
  named: readonly H[],
): { readonly successions: readonly Succession<H>[]; readonly spare: readonly H[] } => {
  const spare = [...named]
  const take = (isWanted: (host: H) => boolean): H | undefined => {
    const at = spare.findIndex(isWanted)
    return at === -1 ? undefined : spare.splice(at, 1)[0]
  }
  const serversFirst = lost.toSorted((a, b) => Number(b.role === 'server') - Number(a.role === 'server'))
  const successions = serversFirst
    .map((one) => ({ ...one, successor: take((host) => host === one.reinstalled) }))
    .map((one) => ({
      ...one,
      successor: one.successor ?? take(({ hostname }) => hostname === one.host.hostname),
    }))
    .map((one, _at, all) => {
      // A reinstalled machine stands back only if the user has named enough others.
      const isNeeded = spare.length < all.filter(({ successor }) => successor === undefined).length
      return { ...one, successor: one.successor ?? (isNeeded ? one.reinstalled : undefined) }
    })
    .map(({ host, role, successor = take(() => true), reinstalled }) => ({
      host,
      role,
      successor,
      takesName:
        successor !== undefined && (successor === reinstalled || successor.hostname === host.hostname),
    }))
  return { successions, spare }
}

type Candidates = {
  /** The names of the servers that have survived, and of the new hosts that may become servers. */
  readonly survivors: readonly string[]
  readonly newcomers: readonly string[]
  /** How many servers the cluster had, or null if it is on SQLite. */
  readonly etcdServers: number | null
}

/** After a snapshot's restore, a cluster on etcd gets an odd number of servers, and three if there are enough. */
export const serversAfterRestore = ({ survivors, newcomers, etcdServers }: Candidates): readonly string[] => {
  const all = [...survivors, ...newcomers]
  // On SQLite, the survivors belong to a growth that never began.
  if (etcdServers === null) return all.slice(0, 1)
  const max = Math.min(all.length, Math.max(3, etcdServers))
  return all.slice(0, Math.max(survivors.length, max % 2 === 0 ? max - 1 : max))
}
