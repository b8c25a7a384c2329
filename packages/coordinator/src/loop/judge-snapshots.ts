import {
  compareVersions,
  type Datastore,
  type ErrorCode,
  type HostId,
  type Snapshot,
  type SnapshotFact,
} from '@drover/protocol'
import { SILENT_AFTER } from '@drover/protocol/say'
import type { Context } from '../context.ts'
import type { KnownCopy } from '../core/copies/choose-copies.ts'
import type { ClusterRow } from '../store/clusters.ts'
import { copiesOf, hasWrongDate } from '../world/backups.ts'
import { nameOf } from '../world/name-of.ts'
import { snapshotsOn } from '../world/told-snapshots.ts'

/**
 * Why `--latest` skips a snapshot. A `refused` one can't be restored at all, an `unavailable` one only once
 * its server is back, and the others only by name. `reason` continues a sentence that starts with the
 * snapshot's name.
 */
export type Flaw =
  | { readonly kind: 'refused'; readonly code: ErrorCode; readonly reason: string }
  | { readonly kind: 'unavailable'; readonly host: HostId; readonly reason: string }
  | { readonly kind: 'degraded' | 'misdated' | 'unconfirmed'; readonly reason: string }

/**
 * A snapshot and the server that would restore it. `fetch` is set if it comes from the coordinator's backup.
 */
export type Candidate = {
  readonly snapshot: SnapshotFact
  readonly fetch: Snapshot | null
  readonly seed: HostId
  readonly flaw: Flaw | null
}

type Source = Omit<Candidate, 'flaw'>

/**
 * Returns the datastore that the cluster uses right now. A cluster that is migrating to etcd is on SQLite
 * until the migration is done.
 */
export const datastoreIn = ({ world }: Context, { settled }: ClusterRow): Datastore =>
  world.hosts.get(settled.seed)?.facts?.value.facts.k3s?.datastore ??
  (settled.etcd === undefined ? 'sqlite' : 'etcd')

/** Returns the ids of a cluster's servers, starting with the first server. */
export const serversOf = ({ settled: { roles, seed } }: ClusterRow): readonly HostId[] => [
  seed,
  ...(Object.keys(roles) as HostId[]).filter((id) => roles[id] === 'server' && id !== seed),
]

/**
 * Returns the servers that may restore a snapshot: the only server on SQLite, or the connected former members
 * on etcd.
 */
export const seedsOf = (context: Context, cluster: ClusterRow): readonly HostId[] => {
  const { world } = context
  const isAble = (id: HostId): boolean =>
    world.live.get(id)?.online === true && world.hosts.get(id)?.facts?.value.facts.k3s?.wasActive === true
  const able = datastoreIn(context, cluster) === 'sqlite' ? [] : serversOf(cluster).filter(isAble)
  return able.length === 0 ? [cluster.settled.seed] : able
}

const refused = (code: ErrorCode, reason: string): Flaw => ({ kind: 'refused', code, reason })

/** Rejects in advance any snapshot that the host would refuse to restore. */
const refusalOf = (context: Context, cluster: ClusterRow, { snapshot, seed }: Source): Flaw | null => {
  const { cluster: of, opens, token, version, datastore } = snapshot
  if (of !== cluster.name) return refused('snapshot.cluster', `belongs to cluster ${of}`)
  const present = datastoreIn(context, cluster)
  if (datastore !== present)
    return refused('snapshot.datastore', `has ${datastore} data, but the cluster is on ${present}`)
  if (!opens) return refused('snapshot.token', `needs token ${token}, but the cluster now has another one`)
  const have = context.world.hosts.get(seed)?.facts?.value.facts.binary?.version
  if (have === undefined || version === '' || compareVersions(version, have) <= 0) return null
  return refused('snapshot.version', `was taken by k3s ${version}, but the server has ${have}`)
}

const doubtOf = ({ world, now }: Context, { snapshot }: Source): Flaw | null => {
  if (snapshot.grade === 'degraded')
    return { kind: 'degraded', reason: "was taken while its server wasn't healthy" }
  return hasWrongDate(world, snapshot, now())
    ? { kind: 'misdated', reason: 'was dated in the future by a wrong clock, so its age is unknown' }
    : null
}

/** A host gets a grace period to reconnect, which it needs after a coordinator restart. */
const isUnreachable = ({ world, now }: Context, host: HostId): boolean => {
  const live = world.live.get(host)
  return live === undefined || (!live.online && now() - live.onlineAt >= SILENT_AFTER)
}

/** Returns the servers that could restore right now. Without any, only a new host can, from a backup. */
const reachableSeeds = (context: Context, cluster: ClusterRow): readonly HostId[] =>
  seedsOf(context, cluster).filter((host) => !isUnreachable(context, host))

type Scope = { readonly cluster: ClusterRow; readonly seeds: readonly HostId[] }

const heldOn = (context: Context, { cluster, seeds }: Scope, host: HostId): readonly Candidate[] => {
  const reason = `is only on ${nameOf(context.world, host)}, which is unreachable or has no running etcd member`
  const unavailable: Flaw | null = seeds.includes(host) ? null : { kind: 'unavailable', host, reason }
  return snapshotsOn(context.world, host).map((snapshot) => {
    const source = { snapshot, fetch: null, seed: host }
    return {
      ...source,
      flaw: refusalOf(context, cluster, source) ?? unavailable ?? doubtOf(context, source),
    }
  })
}

/**
 * A backup is fetched by a server that has no different snapshot with the same name. Only that host can tell
 * whether its token decrypts it.
 */
export const fromCopy = (
  context: Context,
  { cluster, seeds }: Scope,
  { snapshot, damage }: KnownCopy,
): readonly Candidate[] => {
  const namesake = (host: HostId): SnapshotFact | undefined =>
    snapshotsOn(context.world, host).find(({ name }) => name === snapshot.name)
  const holder = seeds.find((host) => namesake(host)?.sha256 === snapshot.sha256)
  const seed = holder ?? seeds.find((host) => namesake(host) === undefined)
  if (seed === undefined && seeds.length > 0) return []
  const opens = holder === undefined || namesake(holder)?.opens === true
  const source = { snapshot: { ...snapshot, opens }, fetch: snapshot, seed: seed ?? cluster.settled.seed }
  const damaged = damage === undefined ? null : refused('copy.damaged', `has no intact copy: ${damage}`)
  return [{ ...source, flaw: damaged ?? refusalOf(context, cluster, source) ?? doubtOf(context, source) }]
}

const RANK: readonly (Flaw['kind'] | undefined)[] = [
  undefined,
  'misdated',
  'degraded',
  'unavailable',
  'refused',
]

/**
 * Lists each snapshot of a cluster once, newest first, from its best source: a server rather than the
 * coordinator's backup, unless the server's has a worse flaw. `seeds` are the hosts that may restore.
 */
export const judgeSnapshots = (
  context: Context,
  cluster: ClusterRow,
  seeds: readonly HostId[] = reachableSeeds(context, cluster),
): readonly Candidate[] => {
  const scope = { cluster, seeds }
  const all = [
    ...[...new Set([...seeds, ...serversOf(cluster)])].flatMap((host) => heldOn(context, scope, host)),
    ...copiesOf(context.world, cluster).flatMap((copy) => fromCopy(context, scope, copy)),
  ].toSorted((a, b) => RANK.indexOf(a.flaw?.kind) - RANK.indexOf(b.flaw?.kind))
  return [...Map.groupBy(all, ({ snapshot }) => snapshot.name).values()]
    .flatMap((sources) => sources.slice(0, 1))
    .toSorted((a, b) => b.snapshot.at - a.snapshot.at)
}
