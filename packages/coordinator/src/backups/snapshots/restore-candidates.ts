import {
  compareK3sVersions,
  compareNames,
  type Datastore,
  type ErrorCode,
  type HostId,
  type Snapshot,
  type SnapshotFact,
} from '@drover/protocol'
import { isUnreachable } from '../../hosts/sessions/reconnecting.ts'
import type { Context } from '../../fleet/context.ts'
import type { CachedBackup } from '../../core/backups/choose-backups.ts'
import { restoreThatUndid } from '../../core/backups/restore-history.ts'
import { pastRestoresOf } from '../../fleet/state/served-data.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { backupsOfCluster, hasWrongDate } from '../catalog/cluster-backups.ts'
import type { HostRow } from '../../store/hosts.ts'
import { hasNewNodeAddress } from '../../fleet/state/new-addresses.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { snapshotsOnHost } from './reported-snapshots.ts'
import { clusterOfHost, isCloned, isHostOnline } from '../../fleet/state/queries.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'

type Deps = Pick<Context, 'state' | 'now'>

/**
 * Why `--latest` skips a snapshot. A `refused` snapshot can never be restored, and an `unavailable` one not
 * until its server is back. The other kinds can be restored by name. `reason` is displayed after the
 * snapshot's name.
 */
export type SnapshotFlaw =
  | { readonly kind: 'refused'; readonly code: ErrorCode; readonly reason: string }
  | { readonly kind: 'unavailable'; readonly host: HostId; readonly reason: string }
  | { readonly kind: 'degraded' | 'misdated' | 'undone' | 'unconfirmed'; readonly reason: string }

/** A snapshot and the server that would restore it. `fetch` is set if it comes from the coordinator's backup. */
export type RestoreCandidate = {
  readonly snapshot: SnapshotFact
  readonly fetch: Snapshot | null
  readonly seed: HostId
  readonly flaw: SnapshotFlaw | null
}

type Source = Omit<RestoreCandidate, 'flaw'>

/**
 * Returns the datastore that the cluster uses right now. A cluster that is migrating to etcd is on SQLite
 * until the migration is done.
 */
export const currentDatastoreOf = ({ state }: Deps, { resolved }: ClusterRow): Datastore =>
  state.hosts.get(resolved.seed)?.facts?.value.facts.k3s?.datastore ??
  (resolved.etcd === undefined ? 'sqlite' : 'etcd')

/** Returns the ids of a cluster's servers, starting with the first server. */
export const serverIdsOf = ({ resolved: { roles, seed } }: ClusterRow): readonly HostId[] => [
  seed,
  ...(Object.keys(roles) as HostId[]).filter((id) => roles[id] === 'server' && id !== seed),
]

/**
 * Returns the servers that may restore a snapshot: the only server on SQLite, or the connected former members
 * on etcd, preferably at their node addresses. If the first server was lost in the middle of a move, the
 * others may have yet to join again.
 */
export const restoreHostsOf = (context: Deps, cluster: ClusterRow): readonly HostId[] => {
  const { state } = context
  const { seed } = cluster.resolved
  if (currentDatastoreOf(context, cluster) === 'sqlite') return [seed]
  const online = serverIdsOf(cluster)
    .filter((id) => state.live.get(id)?.online === true)
    .flatMap((id) => state.hosts.get(id) ?? [])
  const members = online.filter(({ facts }) => facts?.value.facts.k3s?.wasActive === true)
  const configured = isUnreachable(context.state, seed, context.now())
    ? online.filter(({ facts }) => facts?.value.facts.k3s?.role === 'server')
    : []
  const hasAddress = (host: HostRow): boolean => !hasNewNodeAddress(cluster.resolved, host)
  const choices = [members.filter(hasAddress), configured.filter(hasAddress), members]
  return choices.find((hosts) => hosts.length > 0)?.map(({ id }) => id) ?? [seed]
}

const refusalFlaw = (code: ErrorCode, reason: string): SnapshotFlaw => ({ kind: 'refused', code, reason })

/**
 * Returns why the host would refuse to restore a snapshot, or null. This lets the coordinator reject it in
 * advance.
 */
const refusalOf = (context: Deps, cluster: ClusterRow, { snapshot, seed }: Source): SnapshotFlaw | null => {
  const { cluster: of, opens, token, version, datastore } = snapshot
  if (of !== cluster.name) return refusalFlaw('snapshot.cluster', `belongs to cluster ${of}`)
  const current = currentDatastoreOf(context, cluster)
  if (datastore !== current)
    return refusalFlaw('snapshot.datastore', `has ${datastore} data, but the cluster is on ${current}`)
  if (!opens)
    return refusalFlaw('snapshot.token', `needs token ${token}, but the cluster now has another one`)
  const installed = context.state.hosts.get(seed)?.facts?.value.facts.binary?.version
  if (installed === undefined || version === '' || compareK3sVersions(version, installed) <= 0) return null
  return refusalFlaw('snapshot.version', `was taken by k3s ${version}, but the server has ${installed}`)
}

const softFlawOf = ({ state, now }: Deps, cluster: ClusterRow, { snapshot }: Source): SnapshotFlaw | null => {
  if (snapshot.grade === 'degraded')
    return { kind: 'degraded', reason: "was taken while its server wasn't healthy" }
  if (hasWrongDate(state, snapshot, now()))
    return { kind: 'misdated', reason: 'was dated in the future by a wrong clock, so its age is unknown' }
  const restore = restoreThatUndid(pastRestoresOf(state, cluster), snapshot)
  return restore === undefined
    ? null
    : {
        kind: 'undone',
        reason: `has changes that the restore of snapshot ${restore.snapshot.name} has undone`,
      }
}

/** Whether `--latest` takes a snapshot with this flaw, if there is no better one. */
export const isLastResort = (flaw: SnapshotFlaw | null): boolean =>
  flaw?.kind === 'misdated' || flaw?.kind === 'undone'

/**
 * Returns the servers that could restore a snapshot right now. If there are none, the cluster can only be
 * restored from a backup onto a new host.
 */
const reachableRestoreHosts = (context: Deps, cluster: ClusterRow): readonly HostId[] =>
  restoreHostsOf(context, cluster).filter((host) => !isUnreachable(context.state, host, context.now()))

export type RestoreScope = { readonly cluster: ClusterRow; readonly restoreHosts: readonly HostId[] }

const candidatesOnHost = (
  context: Deps,
  { cluster, restoreHosts }: RestoreScope,
  host: HostId,
): readonly RestoreCandidate[] => {
  const row = context.state.hosts.get(host)
  const hasMoved =
    row !== undefined && isHostOnline(context.state, row) && hasNewNodeAddress(cluster.resolved, row)
  const cause = hasMoved ? 'has lost its node address' : 'is unreachable or has no running etcd member'
  const reason = `is only on ${hostNameOf(context.state, host)}, which ${cause}`
  const unavailable: SnapshotFlaw | null = restoreHosts.includes(host)
    ? null
    : { kind: 'unavailable', host, reason }
  return snapshotsOnHost(context.state, host).map((snapshot) => {
    const source = { snapshot, fetch: null, seed: host }
    return {
      ...source,
      flaw: refusalOf(context, cluster, source) ?? unavailable ?? softFlawOf(context, cluster, source),
    }
  })
}

/**
 * Picks a server to restore a backup: preferably one that has the same snapshot, otherwise one that has no
 * snapshot with that name. The server's token is assumed to decrypt the snapshot, unless the server has
 * checked that itself.
 */
export const restoreCandidatesForBackup = (
  context: Deps,
  { cluster, restoreHosts }: RestoreScope,
  { snapshot, damage }: CachedBackup,
): readonly RestoreCandidate[] => {
  const sameNameOn = (host: HostId): SnapshotFact | undefined =>
    snapshotsOnHost(context.state, host).find(({ name }) => name === snapshot.name)
  const holder = restoreHosts.find((host) => sameNameOn(host)?.sha256 === snapshot.sha256)
  const seed = holder ?? restoreHosts.find((host) => sameNameOn(host) === undefined)
  if (seed === undefined && restoreHosts.length > 0) return []
  const opens = holder === undefined || sameNameOn(holder)?.opens === true
  const source = { snapshot: { ...snapshot, opens }, fetch: snapshot, seed: seed ?? cluster.resolved.seed }
  const damaged = damage === undefined ? null : refusalFlaw('copy.damaged', `has no intact backup: ${damage}`)
  return [
    {
      ...source,
      flaw: damaged ?? refusalOf(context, cluster, source) ?? softFlawOf(context, cluster, source),
    },
  ]
}

const FLAW_RANK: readonly (SnapshotFlaw['kind'] | undefined)[] = [
  undefined,
  'misdated',
  'undone',
  'degraded',
  'unavailable',
  'refused',
]

/**
 * Lists each snapshot of a cluster once, newest first. The file on a server is preferred to the coordinator's
 * backup, unless it has a worse flaw. `restoreHosts` are the servers that may run the restore.
 */
export const listRestoreCandidates = (
  context: Deps,
  cluster: ClusterRow,
  restoreHosts: readonly HostId[] = reachableRestoreHosts(context, cluster),
): readonly RestoreCandidate[] => {
  const scope = { cluster, restoreHosts }
  const all = [
    ...[...new Set([...restoreHosts, ...serverIdsOf(cluster)])].flatMap((host) =>
      candidatesOnHost(context, scope, host),
    ),
    ...backupsOfCluster(context.state, cluster).flatMap((copy) =>
      restoreCandidatesForBackup(context, scope, copy),
    ),
  ].toSorted((a, b) => FLAW_RANK.indexOf(a.flaw?.kind) - FLAW_RANK.indexOf(b.flaw?.kind))
  return [...Map.groupBy(all, ({ snapshot }) => snapshot.name).values()]
    .flatMap((sources) => sources.slice(0, 1))
    .toSorted((a, b) => b.snapshot.at - a.snapshot.at)
}

export const hasRestorePoint = (context: Deps, cluster: ClusterRow): boolean =>
  listRestoreCandidates(context, cluster).some(({ flaw }) => flaw === null || isLastResort(flaw))

/** True if none of a cluster's servers is connected. */
export const hasNoServerOnline = (state: FleetState, cluster: ClusterRow): boolean =>
  serverIdsOf(cluster).every((id) => state.live.get(id)?.online !== true)

/**
 * Returns the name of a connected host that `--onto` accepts, or null. The cluster's own agents come first,
 * because they have its k3s binary and images. `taken` names the hosts that are suggested for other
 * clusters.
 */
export const suggestRestoreHost = (
  state: FleetState,
  { name, resolved }: ClusterRow,
  taken: ReadonlySet<string> = new Set(),
): string | null => {
  const usable = [...state.hosts.values()]
    .filter(
      (host) =>
        host.state === 'active' && isHostOnline(state, host) && !isCloned(host) && !taken.has(host.name),
    )
    .filter(({ role, clusterLimit }) => role !== 'agent' && (clusterLimit ?? name) === name)
    .toSorted((a, b) => compareNames(a.name, b.name))
  const host =
    usable.find(({ id }) => resolved.roles[id] === 'agent') ??
    usable.find(
      ({ id, facts }) => clusterOfHost(state, id) === null && (facts?.value.facts.claim ?? null) === null,
    )
  return host?.name ?? null
}
