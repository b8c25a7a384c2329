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
 * Why `--latest` doesn't take a snapshot. One that is `refused` can't be restored at all, an `unavailable`
 * one only once its server is back, and the others by name. `reason` continues a sentence about the
 * snapshot.
 */
export type Flaw =
  | { readonly kind: 'refused'; readonly code: ErrorCode; readonly reason: string }
  | { readonly kind: 'unavailable'; readonly host: HostId; readonly reason: string }
  | { readonly kind: 'degraded' | 'misdated' | 'unconfirmed'; readonly reason: string }

/**
 * A snapshot, and the server that would restore it. `fetch` is set where it comes from the coordinator's
 * copy.
 */
export type Candidate = {
  readonly snapshot: SnapshotFact
  readonly fetch: Snapshot | null
  readonly seed: HostId
  readonly flaw: Flaw | null
}

type Source = Omit<Candidate, 'flaw'>

/**
 * Where the cluster keeps its objects now: a cluster that is to go over to etcd has them in SQLite until it
 * has done so.
 */
export const datastoreIn = ({ world }: Context, { settled }: ClusterRow): Datastore =>
  world.hosts.get(settled.seed)?.facts?.value.facts.k3s?.datastore ??
  (settled.etcd === undefined ? 'sqlite' : 'etcd')

/** The servers of a cluster, its first server first. */
export const serversOf = ({ settled: { roles, seed } }: ClusterRow): readonly HostId[] => [
  seed,
  ...(Object.keys(roles) as HostId[]).filter((id) => roles[id] === 'server' && id !== seed),
]

/** The servers that may restore: on SQLite the one server, on etcd the connected ones that were members. */
export const seedsOf = (context: Context, cluster: ClusterRow): readonly HostId[] => {
  const { world } = context
  const isAble = (id: HostId): boolean =>
    world.live.get(id)?.online === true && world.hosts.get(id)?.facts?.value.facts.k3s?.wasActive === true
  const able = datastoreIn(context, cluster) === 'sqlite' ? [] : serversOf(cluster).filter(isAble)
  return able.length === 0 ? [cluster.settled.seed] : able
}

const refused = (code: ErrorCode, reason: string): Flaw => ({ kind: 'refused', code, reason })

/** What the host would refuse is refused here. */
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

/** A host gets some time to reconnect, as it needs after the coordinator has started. */
const isUnreachable = ({ world, now }: Context, host: HostId): boolean => {
  const live = world.live.get(host)
  return live === undefined || (!live.online && now() - live.onlineAt >= SILENT_AFTER)
}

/** The servers that could restore right now. Without any, only a new host can, from a copy. */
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
 * A copy is fetched by a server that has no other snapshot of its name. Only that host can tell whether a
 * token opens it.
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
 * Each snapshot of a cluster once, newest first, from its best source: a server before the coordinator's
 * copy, unless the server's has a worse flaw. `seeds` are the hosts that may restore.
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
