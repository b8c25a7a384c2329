import type {
  Cluster,
  Fact,
  Finding,
  Host,
  Forecast,
  FromAgent,
  HostId,
  Measured,
  NetworkCheck,
  OpenOrder,
  Plan,
  RunShown,
  Schedule,
  Settled,
  Time,
} from '@drover/protocol'
import type { CopyRefusal, CopyTries, KnownCopy } from '../core/copies/choose-copies.ts'
import type { PlanChange } from '../core/planner/outline.ts'
import type { ClusterRow } from '../store/clusters.ts'
import type { EarlierCopy } from '../store/copies.ts'
import type { HostRow, StoredInventory } from '../store/hosts.ts'
import type { Firing } from '../store/firing.ts'
import type { OrderRow } from '../store/orders.ts'
import type { RequestRow } from '../store/requests.ts'
import type { RunRow } from '../store/runs.ts'
import type { FreeSpace } from './free-space.ts'
import type { Kept } from './kept.ts'
import type { RecoveryState } from './recovery.ts'
import type { TaskStatus } from './tasks.ts'
import type { Trials } from './trial.ts'

/** What is known of a host beside what is stored: whether it is connected, since when it is silent, its clock. */
export type HostLive = {
  readonly online: boolean
  readonly onlineAt: Time
  /** When a host that is not connected was last heard of, where that was before it was given up. */
  readonly heardAt?: Time
  readonly clockOffsetMs: number | null
  /** The boot that the newest session comes from, once it was held against those before. */
  readonly boot?: string
  /** For which time it has been asked to tell how it is at the pace of a change of etcd's members. */
  readonly paced?: { readonly since: Time; readonly until: Time }
}

/** One probe of the paths between the hosts of a cluster. */
export type NetworkChecked = Omit<NetworkCheck, 'cluster' | 'findings'> & {
  readonly findings: readonly Finding[]
}

/**
 * Everything that planning reads, in memory: the database is only read at start. What is stored can only be
 * read here; `commit` changes it there and here. The other maps are of this run of the coordinator alone, and
 * whoever knows something writes it down.
 */
export type World = {
  readonly hosts: ReadonlyMap<HostId, HostRow>
  readonly live: Map<HostId, HostLive>
  readonly clusters: ReadonlyMap<string, ClusterRow>
  /** The open run of a cluster, or its last one. */
  readonly runs: ReadonlyMap<string, RunRow>
  /** Orders that have not ended, and ended ones until their host has reported newer facts. */
  readonly orders: ReadonlyMap<string, OrderRow>
  /** Requests that are open; the ended ones are in the database alone. */
  readonly requests: ReadonlyMap<string, RequestRow>
  /** Since when each wait (by key) of a cluster lasts. */
  readonly waiting: ReadonlyMap<string, ReadonlyMap<string, Time>>
  /** How the newest snapshots on schedule ended, by host: the newest planned time first, of each the last try. */
  readonly firings: ReadonlyMap<HostId, readonly Firing[]>
  /** Whole copies of snapshots that this coordinator keeps, by cluster and name. */
  readonly copies: ReadonlyMap<string, KnownCopy>
  /** By name, the UID of the cluster that has it or had it last: `copies` are that cluster's. */
  readonly copyOwners: ReadonlyMap<string, string>
  /** The copies of its predecessors, by UID and name. Nothing prunes them, and no restore picks them. */
  readonly earlierCopies: ReadonlyMap<string, EarlierCopy>
  /** Firewall rules on trial, by host. */
  readonly trials: Trials
  /** Open questions of how long connections take, by id: whom they were put to. */
  readonly roundTrips: Map<string, HostId>
  /** Open questions of what is at an address, by id: whom they were put to, and the answer; null: none yet. */
  readonly dialled: Map<
    string,
    { readonly host: HostId; readonly results: FromAgent<'probed'>['results'] | null }
  >
  /** What the hosts of each cluster found when they last probed each other. */
  readonly networkChecks: Map<string, NetworkChecked>
  /** Tries of copies that are not here yet. */
  readonly copyTries: Map<string, CopyTries>
  /** Why the last upload of a snapshot failed, by cluster. */
  readonly copyErrors: Map<string, string>
  /** Hosts whose policy or veto forbids copies. */
  readonly copyRefusals: Map<HostId, CopyRefusal>
  /** When each host went away, within the last hour. */
  readonly goneAt: Map<HostId, readonly Time[]>
  /** What the disks of hosts had left on the last days. */
  readonly freeSpace: Map<HostId, readonly FreeSpace[]>
  /** The background tasks, by name. */
  readonly tasks: Map<string, TaskStatus>
  /** Hosts whose newest word is only here yet; see `store-told.ts`. */
  readonly unstored: Set<HostId>
  readonly recovery: RecoveryState
  /** Whether the disk refused the last change. */
  readonly disk: { isFull: boolean }
  /** The last plan of each cluster, for status. */
  readonly plans: Map<string, Plan>
  /** Each is told of every host whose record is patched. */
  readonly hostWatchers: Set<(id: HostId) => void>
  /** What was worked out before, and is held against its source each time. */
  readonly known: Known
}

/** Answers to what is asked again and again; each is good for as long as what it was made of. */
export type Known = {
  /** What plans change, by their id. */
  readonly changes: Map<string, PlanChange>
  /** The cluster that a host was found in last. */
  readonly clusterOf: Map<HostId, string>
  /** The members of settled choices, in the order of the hosts. */
  readonly members: WeakMap<Settled['roles'], readonly HostId[]>
  /** The content of the forecast that a cluster's run carries out. */
  readonly approved: Map<string, { readonly id: string; readonly content: Forecast }>
  /** What rules read of a host's inventory: most hosts tell the same for days. */
  readonly measured: WeakMap<StoredInventory, Fact<Measured> | null>
  /** How each cluster was shown last: from what, and from when until when (ms) that holds. */
  readonly shown: Map<string, Kept<Cluster>>
  /** The same of hosts, and of what the servers of each cluster say of its Nodes. */
  readonly hosts: Map<HostId, Kept<Host>>
  readonly sights: Map<string, Kept<null>>
  /** The steps of runs that are over, as they are shown, by the run's id. */
  readonly steps: Map<string, RunShown['orders']>
  /** What schedules say, by their text. */
  readonly schedules: Map<string, readonly Schedule[]>
  /** By cron line and time zone: between which two times nothing is planned. */
  readonly due: Map<string, { readonly from: Time; readonly next: Time | null }>
}

/** The world for those who fill it: `load.ts` at start, `patch-world.ts` from then on, and tests. */
export type OpenWorld = {
  readonly [N in keyof World]: World[N] extends ReadonlyMap<infer K, infer V> ? Map<K, V> : World[N]
}

/** An empty world. */
export const emptyWorld = (): OpenWorld => ({
  hosts: new Map(),
  live: new Map(),
  clusters: new Map(),
  runs: new Map(),
  orders: new Map(),
  requests: new Map(),
  waiting: new Map(),
  firings: new Map(),
  trials: new Map(),
  roundTrips: new Map(),
  dialled: new Map(),
  networkChecks: new Map(),
  copies: new Map(),
  copyOwners: new Map(),
  earlierCopies: new Map(),
  copyTries: new Map(),
  copyErrors: new Map(),
  copyRefusals: new Map(),
  goneAt: new Map(),
  freeSpace: new Map(),
  tasks: new Map(),
  unstored: new Set(),
  recovery: { restore: null, tokenReads: new Map() },
  disk: { isFull: false },
  plans: new Map(),
  hostWatchers: new Set(),
  known: {
    changes: new Map(),
    clusterOf: new Map(),
    members: new WeakMap(),
    approved: new Map(),
    measured: new WeakMap(),
    shown: new Map(),
    hosts: new Map(),
    sights: new Map(),
    steps: new Map(),
    schedules: new Map(),
    due: new Map(),
  },
})

/**
 * True for a host that is connected and has told how it is since it booted: what it told before is no word of
 * now.
 */
export const isHeard = ({ live }: World, { id, facts }: HostRow): boolean => {
  const { online, boot } = live.get(id) ?? {}
  return online === true && (facts?.boot === undefined || boot === undefined || facts.boot === boot)
}

/** The cluster that an approval gave a host to, or null. */
export const clusterOf = ({ clusters, known }: World, host: HostId): ClusterRow | null => {
  const before = clusters.get(known.clusterOf.get(host) ?? '')
  if (before !== undefined && Object.hasOwn(before.settled.roles, host)) return before
  for (const cluster of clusters.values())
    if (Object.hasOwn(cluster.settled.roles, host)) {
      known.clusterOf.set(host, cluster.name)
      return cluster
    }
  return null
}

/** The hosts that have a role, in the order in which all hosts are known. */
export const membersOf = ({ hosts, known }: World, roles: Settled['roles']): readonly HostRow[] => {
  const ids = known.members.get(roles) ?? [...hosts.keys()].filter((id) => Object.hasOwn(roles, id))
  if (ids.length === Object.keys(roles).length) known.members.set(roles, ids)
  return ids.flatMap((id) => hosts.get(id) ?? [])
}

/** Two machines hold the key of this host, and nobody has said yet which one it is. */
export const isCloned = (host: HostRow): boolean => host.findings.some(({ code }) => code === 'host.clone')

/**
 * The host of this name that is not revoked, or null. Its ID will do too: a host knows that of itself, but
 * not the name that it was given here.
 */
export const hostByName = (world: World, name: string): HostRow | null => {
  for (const host of world.hosts.values()) if (host.name === name && host.state !== 'revoked') return host
  const host = world.hosts.get(name as HostId)
  return host === undefined || host.state === 'revoked' ? null : host
}

/** True for an order that only copies: no plan made it, so none waits for it. */
export const isCopyOrder = ({ kind }: Pick<OrderRow, 'kind'>): boolean => kind === 'snapshot.copy'

/**
 * Orders of a cluster as the planner takes them: an ended one counts until its host has newer facts, and an
 * abandoned one only while it may still be running.
 */
export const openOrders = (world: World, cluster: string): OpenOrder[] =>
  [...world.orders.values()]
    .filter((order) => order.cluster === cluster && world.hosts.has(order.host) && !isCopyOrder(order))
    .filter(
      ({ endedAt, state, host }) =>
        endedAt === null ||
        (state.kind !== 'abandoned' && endedAt >= (world.hosts.get(host)?.facts?.seenAt ?? 0)),
    )
    .map((order) => ({
      key: order.actionKey,
      host: order.host,
      class: order.class,
      change: order.change,
      endedAt: order.endedAt,
    }))

/** Requests of a cluster that are open. */
export const openRequests = (world: World, cluster: string): RequestRow[] =>
  [...world.requests.values()].filter((request) => request.cluster === cluster && request.state === 'open')
