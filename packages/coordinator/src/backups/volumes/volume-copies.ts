import type { HostId, Time } from '@drover/protocol'
import { type FetchProgress, fetchProgressOf, type FetchSource } from '../../core/volumes/fetch.ts'
import { defaultBackupOf } from '../../core/volumes/default-backups.ts'
import { canTakeOrders } from '../../hosts/agent-updates/host-states.ts'
import { isDeclaredLost } from '../../hosts/orders/expire-orders.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { hostLocationKey, isOffSite, targetLocationKey } from '../../fleet/state/backup-location.ts'
import { isTargetFor, listTargets } from '../catalog/backup-index.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { type RepositoryCopy, repositoryCopyOf, type VolumeBackup, volumesOf } from './volume-state.ts'
import { hostCopyStateOf } from '../catalog/host-copy-state.ts'

/**
 * A place with a copy of a cluster's repository. A host that is no longer chosen still counts until its copy
 * is removed.
 */
export type CopyLocation = {
  readonly name: string
  readonly host: HostId | null
  readonly isChosen: boolean
  readonly isOffSite: boolean
  readonly copy: RepositoryCopy
}

/** How long hosts get to connect to a coordinator that has just started. */
const RECONNECT_MS = 90_000

/** The hosts and targets are those that store the cluster's other backups. */
export const copyLocationsOf = (
  state: FleetState,
  cluster: Pick<ClusterRow, 'uid' | 'name'>,
): readonly CopyLocation[] => {
  const volumes = volumesOf(state, cluster)
  if (volumes.repository === null) return []
  const chosen = hostCopyStateOf(state).placements?.get(`clusters/${cluster.uid}`)?.holders ?? []
  const hosts = [...new Set([...chosen, ...volumes.repository.holders])]
    .filter((id) => state.hosts.has(id))
    .map((host) => ({
      key: hostLocationKey(host),
      name: hostNameOf(state, host),
      host,
      isChosen: chosen.includes(host),
      isOffSite: false,
    }))
  const targets = listTargets(state)
    .filter((target) => isTargetFor(target, cluster.name))
    .map((target) => ({
      key: targetLocationKey(target.name),
      name: target.name,
      host: null,
      isChosen: true,
      isOffSite: isOffSite(target),
    }))
  return [...hosts, ...targets].map(({ key, ...location }) => ({
    ...location,
    copy: repositoryCopyOf(volumes, key),
  }))
}

/** A host may store the copies of a cluster that it isn't a member of. */
const isLost = (state: FleetState, host: HostId): boolean =>
  [...state.clusters.values()].some(
    ({ name, resolved }) =>
      (resolved.roles[host] ?? resolved.lost?.[host]) !== undefined && isDeclaredLost(state, name, host),
  )

/** `reason` says why it isn't delivering, if it isn't. */
export type LocatedSource = FetchSource & { readonly location: CopyLocation; readonly reason: string }

type Reach = Pick<LocatedSource, 'reach' | 'reason'>

const reachable = ({ copy }: CopyLocation): Reach => ({
  reach: 'reachable',
  reason: copy.failure?.message ?? '',
})

const reachOfTarget = (state: FleetState, location: CopyLocation): Reach => {
  const error = state.backupLocations.get(targetLocationKey(location.name))?.error ?? null
  return error === null || location.copy.isSyncing ? reachable(location) : { reach: 'absent', reason: error }
}

/** Returns null for a host that will never answer. */
const reachOf = (state: FleetState, location: CopyLocation, now: Time): Reach | null => {
  const { host } = location
  if (host === null) return reachOfTarget(state, location)
  const row = state.hosts.get(host)
  if (row !== undefined && canTakeOrders(state, row)) return reachable(location)
  if (isLost(state, host)) return null
  const isExpected = now - (state.live.get(host)?.onlineAt ?? 0) < RECONNECT_MS
  return { reach: isExpected ? 'expected' : 'absent', reason: 'it is unreachable' }
}

/** Returns null unless the repository is being fetched, or may have to be. */
export const fetchOf = (
  state: FleetState,
  cluster: Pick<ClusterRow, 'uid' | 'name'>,
  now: Time,
): FetchProgress<LocatedSource> | null => {
  const { repository, backups, isFetching, unfetched, receivedBytes } = volumesOf(state, cluster)
  if (repository === null || (backups !== null && !isFetching)) return null
  if (backups === null || hostCopyStateOf(state).placements === null)
    return { areRecordsKnown: false, isOver: false, obstacle: null }
  const sources = copyLocationsOf(state, cluster).flatMap((location) => {
    const { copy } = location
    const reach = reachOf(state, location, now)
    const isAdvancing = copy.isSyncing && receivedBytes > copy.startBytes
    return reach === null ? [] : [{ ...copy, ...reach, isAdvancing, location }]
  })
  return fetchProgressOf(sources, unfetched)
}

/** How far a coordinator that has lost a cluster's repository has got it back from the copies. */
export type FetchState = {
  /** While this is false, a claim without a listed backup may still have one. */
  readonly areRecordsKnown: boolean
  /** Each claim's default backup can be restored. Others may still be in the cluster's `unfetched`. */
  readonly isComplete: boolean
  /** Why no copy is delivering. It may name a host outside the cluster, or quote a target's error. */
  readonly failure: string | null
  readonly receivedBytes: number
}

export const fetchStateOf = (
  state: FleetState,
  cluster: Pick<ClusterRow, 'uid' | 'name'>,
  now: Time,
): FetchState => {
  const { backups, incomplete, unfetched, receivedBytes } = volumesOf(state, cluster)
  const { areRecordsKnown = true, obstacle = null } = fetchOf(state, cluster, now) ?? {}
  const isAwaited = (history: readonly VolumeBackup[]): boolean =>
    unfetched.has(defaultBackupOf(history, incomplete)?.snapshot ?? '')
  const isComplete = areRecordsKnown && ![...(backups?.values() ?? [])].some(isAwaited)
  const failure =
    obstacle === null || isComplete
      ? null
      : `the volume backups can't be fetched from ${obstacle.location.name}: ${obstacle.reason}`
  return { areRecordsKnown, isComplete, failure, receivedBytes }
}

export const isRecoveringVolumes = (state: FleetState, cluster: ClusterRow, now: Time): boolean =>
  !fetchStateOf(state, cluster, now).isComplete
