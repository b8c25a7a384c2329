import { type HostId, type HostView, saysItVotes, type Settled, type ToldFacts } from '@drover/protocol'
import type { HostRow } from '../store/hosts.ts'
import { isCloned, isHeard, type World } from './world.ts'

/**
 * The hash of a cluster's CA; a server that tells another one than those before it; and, while none is known,
 * a server that will tell it: k3s writes it down some moments after its API answers, and a server whose etcd
 * is unwell or whose Drover agent is silent is not believed meanwhile.
 */
export type ClusterCa = {
  readonly hash: string | null
  readonly other: HostId | null
  readonly awaited: HostId | null
}

/**
 * On etcd a server counts from its vote on, as it does for those that join next: its unit may take some
 * seconds more to be up.
 */
const servesNow = ({ k3s, etcd }: ToldFacts): boolean => {
  if (k3s?.role !== 'server') return false
  if (k3s.datastore !== 'etcd') return k3s.state === 'active'
  return saysItVotes(etcd) && (k3s.state === 'active' || k3s.state === 'starting')
}

type Told = {
  readonly id: HostId
  readonly ca: string | null
  readonly tells: boolean
  readonly serves: boolean
}

/**
 * What a server of this incarnation says of its CA, whether its Drover agent is one that does, and whether it
 * is to be believed now.
 */
const toldBy = (world: World, id: HostId, incarnation: number): readonly Told[] => {
  const host = world.hosts.get(id)
  if (host === undefined || host.facts === null) return []
  const { facts } = host.facts.value
  const { trust, k3s } = facts
  if (k3s?.role !== 'server' || k3s.incarnation !== incarnation) return []
  const serves = isHeard(world, host) && !isCloned(host) && servesNow(facts)
  return [{ id, ca: trust?.ca ?? null, tells: trust !== null, serves }]
}

/**
 * The CA that the servers of a cluster tell: those alone that are connected and vote, since whoever names the
 * CA says whom joiners give their token to. Where two differ, none is known.
 */
export const clusterCa = (
  world: World,
  { roles, incarnation }: Pick<Settled, 'roles' | 'incarnation'>,
): ClusterCa => {
  const servers = (Object.keys(roles) as HostId[]).filter((id) => roles[id] === 'server')
  const all = servers.flatMap((id) => toldBy(world, id, incarnation))
  const serving = all.filter(({ serves }) => serves)
  const told = serving.filter(({ ca }) => ca !== null)
  const [first] = told
  const other = told.find(({ ca }) => ca !== first?.ca)?.id ?? null
  const asked = serving.length === 0 ? all : serving
  return {
    hash: other === null ? (first?.ca ?? null) : null,
    other,
    awaited: first === undefined ? (asked.find(({ tells }) => tells)?.id ?? null) : null,
  }
}

/** Whether k3s on a host sends its token only to servers with this CA; nothing where that can't be told. */
export const pinnedTo = (
  { hash }: Pick<ClusterCa, 'hash'>,
  { facts }: HostRow,
): Pick<HostView['heard'], 'pinned'> => {
  const trust = facts?.value.facts.trust ?? null
  return hash === null || trust === null ? {} : { pinned: trust.pinned === hash }
}

/**
 * The CA that an order has a host's tokens name: the cluster's or, while its servers name none, the one they
 * have.
 */
export const caFor = (ca: Pick<ClusterCa, 'hash'>, { facts }: HostRow): string | null =>
  ca.hash ?? facts?.value.facts.trust?.pinned ?? null
