import {
  compareVersions,
  type Datastore,
  DroverError,
  type ErrorCode,
  type HostId,
  isGoodSnapshot,
  type Snapshot,
  type SnapshotFact,
} from '@drover/protocol'
import type { Context } from '../context.ts'
import { wordOf } from '../copies/word-of.ts'
import type { ClusterRow } from '../store/clusters.ts'
import { snapshotsOn } from '../world/told-snapshots.ts'

/**
 * The snapshot that is to be restored and the server that goes on with it; `fetch`: the whole of it where
 * that one has none, but there is a copy.
 */
export type Chosen = {
  readonly snapshot: SnapshotFact
  readonly fetch: Snapshot | null
  readonly seed: HostId
}

/**
 * Where the cluster keeps its objects now: a cluster that is to go over to etcd has them in SQLite until it
 * has done so.
 */
export const datastoreIn = ({ world }: Context, { settled }: ClusterRow): Datastore =>
  world.hosts.get(settled.seed)?.facts?.value.facts.k3s?.datastore ??
  (settled.etcd === undefined ? 'sqlite' : 'etcd')

/**
 * Who may go on with a snapshot: on SQLite the one server, on etcd the seed, else another server that was a
 * member and is connected.
 */
const seedsOf = (context: Context, cluster: ClusterRow): readonly HostId[] => {
  const { world } = context
  const { settled } = cluster
  if (datastoreIn(context, cluster) === 'sqlite') return [settled.seed]
  const isAble = (id: HostId): boolean =>
    world.live.get(id)?.online === true && world.hosts.get(id)?.facts?.value.facts.k3s?.wasActive === true
  const servers = (Object.keys(settled.roles) as HostId[]).filter(
    (id) => settled.roles[id] === 'server' && id !== settled.seed,
  )
  const able = [settled.seed, ...servers].filter(isAble)
  return able.length === 0 ? [settled.seed] : able
}

/**
 * What they have, and the copies of what they no longer have, the newest first. Whether a token opens a copy
 * only the host can say.
 */
const choices = (context: Context, cluster: ClusterRow, onto?: HostId): readonly Chosen[] => {
  const seeds = onto === undefined ? seedsOf(context, cluster) : [onto]
  const all = seeds.flatMap((seed) =>
    snapshotsOn(context.world, seed).map((snapshot): Chosen => ({ snapshot, fetch: null, seed })),
  )
  const held = all.filter(
    ({ snapshot }, place) => all.findIndex((one) => one.snapshot.name === snapshot.name) === place,
  )
  const copies = [...context.world.copies.values()]
    .filter(
      ({ snapshot }) =>
        snapshot.cluster === cluster.name && !held.some((one) => one.snapshot.name === snapshot.name),
    )
    .map(({ snapshot }): Chosen => ({
      snapshot: { ...snapshot, opens: true },
      fetch: snapshot,
      seed: seeds[0] ?? cluster.settled.seed,
    }))
  return [...held, ...copies].toSorted((a, b) => b.snapshot.at - a.snapshot.at)
}

/**
 * Copies outlive their cluster: those of an earlier one of this name have another token, and are taken by
 * name alone.
 */
const isOfThisLife = ({ createdAt }: ClusterRow, { snapshot, fetch }: Chosen): boolean =>
  fetch === null || snapshot.at >= createdAt

const isGoodChoice = (context: Context, cluster: ClusterRow, one: Chosen): boolean =>
  isGoodSnapshot(one.snapshot, cluster.name) &&
  one.snapshot.datastore === datastoreIn(context, cluster) &&
  isOfThisLife(cluster, one)

/**
 * The newest good snapshot; where a cluster has several servers rather one that more than its host tells of,
 * so that a server that lies does not decide what everybody goes back to.
 */
const newestGood = async (
  context: Context,
  cluster: ClusterRow,
  onto?: HostId,
): Promise<Chosen | undefined> => {
  const good = choices(context, cluster, onto).filter((one) => isGoodChoice(context, cluster, one))
  const servers = Object.values(cluster.settled.roles).filter((role) => role === 'server')
  if (servers.length > 1)
    for (const one of good) if ((await wordOf(context, one.snapshot)) !== 'alone') return one
  return good[0]
}

/**
 * The snapshot of a name, or the newest good one where that is null. Throws snapshot.* where there is none,
 * or the host would refuse it. `onto`: a new host that goes on with it, which has to come from a copy.
 */
export const chooseSnapshot = async (
  context: Context,
  cluster: ClusterRow,
  { name, onto }: { readonly name: string | null; readonly onto?: HostId },
): Promise<Chosen> => {
  const found =
    name === null
      ? await newestGood(context, cluster, onto)
      : choices(context, cluster, onto).find(({ snapshot }) => snapshot.name === name)
  const what = onto === undefined ? 'snapshot' : 'copy of a snapshot'
  const missing = name === null ? `no good ${what}` : `no ${what} ${name}`
  if (found === undefined) throw new DroverError('snapshot.unknown', `cluster ${cluster.name} has ${missing}`)
  const refusal = refusalOf(context, cluster, found)
  if (refusal !== null) throw new DroverError(refusal[0], `snapshot ${found.snapshot.name} ${refusal[1]}`)
  return found
}

/** A snapshot that a restore could be asked for; `isGood`: it would also take it unasked. */
export type Judged = {
  readonly snapshot: SnapshotFact
  readonly isGood: boolean
  readonly refused: string | null
}

/** Each snapshot of a cluster as a restore judges it, the newest first. */
export const judgeSnapshots = (context: Context, cluster: ClusterRow): readonly Judged[] =>
  choices(context, cluster).map((one) => {
    const refused = refusalOf(context, cluster, one)?.[1] ?? null
    return {
      snapshot: one.snapshot,
      refused,
      isGood: refused === null && isGoodChoice(context, cluster, one),
    }
  })

/** What the host would refuse is refused here. */
const refusalOf = (
  context: Context,
  cluster: ClusterRow,
  { snapshot, seed }: Chosen,
): readonly [ErrorCode, string] | null => {
  const { cluster: of, opens, token, version, datastore } = snapshot
  if (of !== cluster.name) return ['snapshot.cluster', `belongs to cluster ${of}`]
  const present = datastoreIn(context, cluster)
  if (datastore !== present)
    return ['snapshot.datastore', `has ${datastore} data, but the cluster is on ${present}`]
  if (!opens) return ['snapshot.token', `needs token ${token}, but the cluster now has another one`]
  const have = context.world.hosts.get(seed)?.facts?.value.facts.binary?.version
  if (have === undefined || version === '' || compareVersions(version, have) <= 0) return null
  return ['snapshot.version', `was taken by k3s ${version}, but the server has ${have}`]
}
