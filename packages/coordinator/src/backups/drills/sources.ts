import { DroverError, type Snapshot } from '@drover/protocol'
import { COORDINATOR_LOCATION, type DrillRequest, type SignedManifest } from '@drover/protocol/backups'
import { localArchives, locationsOfBackup } from '../archives/local-archives.ts'
import type { DrillSource } from './drill-state.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import type { ClusterRow } from '../../store/clusters.ts'

const takenAt = ({ manifest }: SignedManifest): number => manifest.cluster?.snapshot.at ?? 0

/**
 * Returns the backups in all locations by cluster UID, newest first. After a change of the recovery key, a
 * snapshot has two. The coordinator's own comes first, because the other is about to be deleted.
 */
export const backupsByCluster = (state: FleetState): ReadonlyMap<string, readonly SignedManifest[]> => {
  const copies = [...state.backupLocations.values()].flatMap((location) => [...location.copies.values()])
  const unique = new Map<string, SignedManifest>(localArchives(state).map((one) => [one.manifest.id, one]))
  for (const copy of copies) unique.getOrInsert(copy.manifest.id, copy)
  return Map.groupBy(
    [...unique.values()].toSorted((a, b) => takenAt(b) - takenAt(a)),
    ({ manifest }) => manifest.cluster?.uid ?? '',
  )
}

export const locationNameOf = ({ location }: DrillSource): string => location?.name ?? COORDINATOR_LOCATION

/** Returns the copies of a backup, furthest first. The coordinator's disk is last. */
const sourcesOf = (state: FleetState, { manifest }: SignedManifest): readonly DrillSource[] => {
  if (manifest.cluster === null) return []
  const { snapshot } = manifest.cluster
  const remote = locationsOfBackup(state, manifest.id).flatMap((location) => {
    const backup = location.copies.get(manifest.id)
    return backup === undefined ? [] : [{ snapshot, backup, location }]
  })
  const local = localArchives(state).filter((one) => one.manifest.id === manifest.id)
  return [...remote, ...local.map((backup) => ({ snapshot, backup, location: null }))]
}

const isReachable = ({ live }: FleetState, { location }: DrillSource): boolean =>
  location?.kind !== 'host' || live.get(location.host)?.online === true

/** Returns the reachable copies of a snapshot's backups, nearest first. */
export const nearestSourcesOf = (
  state: FleetState,
  { uid }: ClusterRow,
  { sha256 }: Snapshot,
): readonly DrillSource[] =>
  (backupsByCluster(state).get(uid) ?? [])
    .filter(({ manifest }) => manifest.cluster?.snapshot.sha256 === sha256)
    .flatMap((backup) => sourcesOf(state, backup).toReversed())
    .filter((source) => isReachable(state, source))

/**
 * Returns the copy that a drill tests: by default, the furthest copy of the newest backup. A copy on an
 * unreachable host is skipped, unless the request names that host.
 */
export const findDrillSource = (
  state: FleetState,
  backups: readonly SignedManifest[],
  { backup, from }: DrillRequest,
): DrillSource | undefined => {
  const isWanted = (source: DrillSource): boolean =>
    (backup === undefined || backup === source.backup.manifest.id || backup === source.snapshot.name) &&
    (from === undefined ? isReachable(state, source) : locationNameOf(source) === from)
  for (const one of backups) {
    const source = sourcesOf(state, one).find(isWanted)
    if (source !== undefined) return source
  }
  return undefined
}

/** Like {@link findDrillSource}, but throws `copy.unknown` if there is no such copy. */
export const requireDrillSource = (
  state: FleetState,
  cluster: ClusterRow,
  request: DrillRequest,
): DrillSource => {
  const source = findDrillSource(state, backupsByCluster(state).get(cluster.uid) ?? [], request)
  if (source !== undefined) return source
  const which = request.backup === undefined ? '' : ` ${request.backup}`
  const where = request.from === undefined ? '' : ` in a location called ${request.from}`
  throw new DroverError('copy.unknown', `${cluster.name} has no backup${which}${where}`)
}
