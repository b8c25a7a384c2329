import {
  type EtcdFact,
  type HostFacts,
  type HostId,
  type HostView,
  parseAddress,
  saysItVotes,
  type Settled,
} from '@drover/protocol'
import { isHeard, type World } from './world.ts'

/** The etcd member list as voters report it, by node address. Null if no voter reports one. */
export type Listing = ReadonlyMap<string, HostFacts['listed']> | null

const HOST_OF = /^https?:\/\/(?:\[([^\]]+)\]|([^:/[\]]+)):[0-9]+$/

const canonical = (text: string): string => {
  const address = parseAddress(text)
  return address === null ? text : `${String(address.family)}/${String(address.value)}`
}

type Told = { readonly seenAt: number; readonly members: NonNullable<EtcdFact['members']> }

/** Returns the etcd member list that a host reports, if it is a connected voter. */
const toldBy = (world: World, id: HostId): readonly Told[] => {
  const host = world.hosts.get(id)
  const facts = host?.facts ?? null
  if (host === undefined || facts === null || !isHeard(world, host)) return []
  const { etcd } = facts.value.facts
  return etcd?.members && saysItVotes(etcd) ? [{ seenAt: facts.seenAt, members: etcd.members }] : []
}

type Listed = readonly (readonly [address: string, HostFacts['listed']])[]

/**
 * Returns the members promoted since a time. A promotion only ends once its server lists the voter, so its
 * result is as reliable as the next facts and arrives sooner.
 */
const promotedSince = (world: World, { node }: Pick<Settled, 'node'>, time: number): Listed =>
  [...world.orders.values()].flatMap(({ kind, state, endedAt, change }) => {
    const ip = change === null ? undefined : node[change]?.ip
    const isNews = kind === 'etcd.promote' && state.kind === 'done' && endedAt !== null && endedAt > time
    return isNews && ip !== undefined ? [[canonical(ip), 'voter'] as const] : []
  })

/** Returns the newest etcd member list reported by a connected voter, or null if there is none. */
export const readListing = (world: World, settled: Pick<Settled, 'roles' | 'node'>): Listing => {
  const { roles } = settled
  const told = (Object.keys(roles) as HostId[]).flatMap((id) =>
    roles[id] === 'server' ? toldBy(world, id) : [],
  )
  const [newest] = told.toSorted((a, b) => b.seenAt - a.seenAt)
  if (newest === undefined) return null
  const at: Listed = newest.members.map(({ peer, learner }) => {
    const [, six, four] = HOST_OF.exec(peer) ?? []
    return [canonical(six ?? four ?? ''), learner ? 'learner' : 'voter']
  })
  return new Map([...at, ...promotedSince(world, settled, newest.seenAt)])
}

/** Returns the etcd membership of the host with this node address. Empty if no member list is known. */
export const listedAt = (listing: Listing, ip: string | undefined): Pick<HostView['heard'], 'listed'> =>
  listing === null || ip === undefined ? {} : { listed: listing.get(canonical(ip)) ?? 'none' }
