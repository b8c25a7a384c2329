import { DroverError, type HostId, type Snapshot } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import { isSnapshotConfirmed } from './provenance.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { EarlierClusterBackup } from '../../store/backups/backups.ts'
import {
  isLastResort,
  listRestoreCandidates,
  type RestoreCandidate,
  restoreCandidatesForBackup,
  restoreHostsOf,
  type RestoreScope,
  serverIdsOf,
  type SnapshotFlaw,
} from './restore-candidates.ts'
import { filterRemoteBackups, listRemoteBackups, type RemoteBackup, requestFetch } from './remote-backups.ts'
import { hasLocalBackup } from '../catalog/cluster-backups.ts'
import { backupFetchesOf } from '../archives/local-archives.ts'
import { hostCopyStateOf } from '../catalog/host-copy-state.ts'

type Deps = Pick<Context, 'db' | 'state' | 'now'>

/**
 * `name` is null for `--latest`. `chosen` is the snapshot that `--latest` restores if no newer backup is
 * fetched.
 */
type Choice = {
  readonly cluster: ClusterRow
  readonly candidates: readonly RestoreCandidate[]
  readonly name: string | null
  readonly chosen: RestoreCandidate | null
}

const lacksFile = (flaw: SnapshotFlaw | null): boolean =>
  flaw?.kind === 'unavailable' || (flaw?.kind === 'refused' && flaw.code === 'copy.damaged')

/** A last resort is older than any other snapshot. */
const timeOf = (chosen: RestoreCandidate | null): number =>
  chosen === null || isLastResort(chosen.flaw) ? -1 : chosen.snapshot.at

/** Throws `copy.fetching` and starts the fetch, if a restore needs a backup that only a target or host has. */
const requireFetched = async (
  context: Deps,
  { cluster, candidates, name, chosen }: Choice,
): Promise<void> => {
  const present = candidates.filter(({ flaw }) => !lacksFile(flaw)).map(({ snapshot }) => snapshot)
  // The servers of an etcd cluster take one scheduled snapshot minutes apart, under one name.
  const isPresent = (snapshot: Snapshot): boolean =>
    present.some((one) => one.name === snapshot.name && (one.at >= snapshot.at || one.datastore === 'etcd'))
  const remote = (await listRemoteBackups(context)).filter(
    ({ uid, snapshot }) => uid === cluster.uid && !isPresent(snapshot),
  )
  const isNeeded = ({ snapshot, isMisdated }: RemoteBackup): boolean => {
    if (name !== null) return snapshot.name === name
    return isMisdated ? chosen === null : snapshot.at > timeOf(chosen)
  }
  const needed = remote.toSorted((a, b) => Number(a.isMisdated) - Number(b.isMisdated)).find(isNeeded)
  if (needed !== undefined) throw requestFetch(context, needed)
}

/** Returns the backups newer than the chosen snapshot that are known, but of which no copy can be read now. */
const listUnreadableBackups = async (
  context: Deps,
  { cluster, candidates, chosen }: Omit<Choice, 'name'>,
): Promise<readonly SkippedSnapshot[]> => {
  const { state } = context
  const onHosts = [...hostCopyStateOf(state).holders.values()].flatMap(({ copies }) =>
    [...copies.values()].map(({ manifest }) => manifest),
  )
  const known = [
    ...(await filterRemoteBackups(context, onHosts))
      .filter(({ isMisdated }) => !isMisdated)
      .map((one) => ({ ...one, reason: 'is only on a host that is unreachable or has a damaged copy' })),
    ...[...backupFetchesOf(state).values()]
      .filter(
        ({ uid, snapshot, progress }) => progress.state === 'failed' && !hasLocalBackup(state, uid, snapshot),
      )
      .map((one) => ({ ...one, reason: "couldn't be fetched from any target or host" })),
  ]
  const listed = new Set(candidates.map(({ snapshot }) => snapshot.name))
  const newer = known.filter(
    ({ uid, snapshot }) => uid === cluster.uid && snapshot.at > timeOf(chosen) && !listed.has(snapshot.name),
  )
  return [...new Map(newer.map((one) => [one.snapshot.name, one])).values()].map(({ snapshot, reason }) => ({
    snapshot: { ...snapshot, opens: true },
    fetch: null,
    seed: cluster.resolved.seed,
    flaw: { kind: 'refused', code: 'copy.damaged', reason },
  }))
}

/** A snapshot that is dated later than the chosen one, and why it wasn't chosen. */
export type SkippedSnapshot = RestoreCandidate & { readonly flaw: SnapshotFlaw }

/** The snapshot to restore. `passedOver` is empty if it was chosen by name. */
export type ChosenSnapshot = RestoreCandidate & { readonly passedOver: readonly SkippedSnapshot[] }

const UNCONFIRMED_FLAW: SnapshotFlaw = { kind: 'unconfirmed', reason: 'was reported by only one server' }

/**
 * Whether more than one server has the highest restore counter (incarnation). Servers that missed a restore
 * take no snapshots, so they can't confirm another server's.
 */
const hasSeveralServers = ({ state }: Deps, cluster: ClusterRow): boolean => {
  const incarnations = serverIdsOf(cluster).map(
    (id) => state.hosts.get(id)?.facts?.value.facts.claim?.incarnation ?? 0,
  )
  return incarnations.filter((one) => one === Math.max(...incarnations)).length > 1
}

const newestGood = async (
  context: Deps,
  cluster: ClusterRow,
  all: readonly RestoreCandidate[],
): Promise<RestoreCandidate | undefined> => {
  const good = all.filter(({ flaw }) => flaw === null)
  if (hasSeveralServers(context, cluster))
    for (const one of good) if (await isSnapshotConfirmed(context, one.snapshot)) return one
  return good[0] ?? all.find(({ flaw }) => isLastResort(flaw))
}

/**
 * Returns the restore point: the snapshot that `--latest` restores and that the status, web page and metrics
 * show. It is the newest usable one of the present history. As a last resort, it is future-dated or undone.
 *
 * With several servers, a snapshot that an operator or a run requested, or that two servers reported, is
 * preferred, so that one compromised server can't plant a fake. While no server is reachable, it is the
 * backup that `--latest --onto` would use.
 */
export const restorePointOf = async (
  context: Deps,
  cluster: ClusterRow,
  restoreHosts?: readonly HostId[],
): Promise<ChosenSnapshot | null> => {
  const all = listRestoreCandidates(context, cluster, restoreHosts)
  const chosen = await newestGood(context, cluster, all)
  if (chosen === undefined) return null
  const passedOver = all
    .filter(({ snapshot }) => snapshot.cluster === cluster.name && snapshot.at > chosen.snapshot.at)
    .map((one) => ({ ...one, flaw: one.flaw ?? UNCONFIRMED_FLAW }))
  return { ...chosen, passedOver }
}

/**
 * Selects the snapshot to restore. `earlier` is set if `name` refers to a backup of an earlier cluster with
 * the same name.
 */
export type SnapshotSelector = {
  readonly name: string | null
  readonly onto?: HostId
  readonly earlier?: EarlierClusterBackup | undefined
}

const chooseEarlier = (context: Deps, scope: RestoreScope, earlier: EarlierClusterBackup): ChosenSnapshot => {
  const [found] = restoreCandidatesForBackup(context, scope, earlier)
  if (found === undefined)
    throw new DroverError(
      'resource.conflict',
      `the servers of ${scope.cluster.name} have another snapshot called ${earlier.snapshot.name}: delete that one first`,
    )
  requireRestorable(found)
  return { ...found, passedOver: [] }
}

/**
 * Returns the named snapshot, or the restore point if `name` is null. Throws a `snapshot.*` error if there is
 * none or the host would refuse it, and `copy.fetching` if only a target or host has it. With `onto`, a new
 * host restores it, so it must come from a backup.
 */
export const chooseSnapshot = async (
  context: Deps,
  cluster: ClusterRow,
  { name, onto, earlier }: SnapshotSelector,
): Promise<ChosenSnapshot> => {
  const restoreHosts = onto === undefined ? restoreHostsOf(context, cluster) : [onto]
  if (earlier !== undefined) return chooseEarlier(context, { cluster, restoreHosts }, earlier)
  const point = name === null ? await restorePointOf(context, cluster, restoreHosts) : null
  const all = listRestoreCandidates(context, cluster, restoreHosts)
  const choice = { cluster, candidates: all, name, chosen: point }
  await requireFetched(context, choice)
  const unreadable = await listUnreadableBackups(context, choice)
  if (point !== null) return { ...point, passedOver: [...unreadable, ...point.passedOver] }
  const what = onto === undefined ? 'snapshot' : 'backup of a snapshot'
  if (name === null) {
    const why = [...unreadable, ...all]
      .slice(0, 1)
      .map(({ snapshot, flaw }) => `: the newest, ${snapshot.name}, ${flaw?.reason ?? ''}`)
    throw new DroverError('snapshot.unknown', `cluster ${cluster.name} has no good ${what}${why.join('')}`)
  }
  const found = all.find(({ snapshot }) => snapshot.name === name)
  if (found === undefined)
    throw new DroverError('snapshot.unknown', `cluster ${cluster.name} has no ${what} ${name}`)
  requireRestorable(found)
  return { ...found, passedOver: [] }
}

const requireRestorable = ({ snapshot, flaw }: RestoreCandidate): void => {
  if (flaw?.kind === 'refused') throw new DroverError(flaw.code, `snapshot ${snapshot.name} ${flaw.reason}`)
  if (flaw?.kind === 'unavailable')
    throw new DroverError('snapshot.unknown', `snapshot ${snapshot.name} ${flaw.reason}`)
}
