import { Capability, type HostId, type Time } from '@drover/protocol'
import type { ClusterRow } from '../../store/clusters.ts'
import { hostLocationKey, targetLocationKey } from '../../fleet/state/backup-location.ts'
import { isTargetFor, listTargets } from '../backup-index.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { type RepositoryCopy, repositoryCopyOf, volumesOf } from './volume-state.ts'
import { hostCopyStateOf } from '../host-copies/host-copy-state.ts'

/**
 * A place with a copy of a cluster's repository. A host that is no longer chosen still counts until its copy
 * is removed.
 */
export type CopyLocation = {
  readonly name: string
  readonly host: HostId | null
  readonly isChosen: boolean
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
    .filter((id) => (state.hosts.get(id)?.capability ?? 0) >= Capability.volumeBackups)
    .map((host) => ({
      key: hostLocationKey(host),
      name: hostNameOf(state, host),
      host,
      isChosen: chosen.includes(host),
    }))
  const targets = listTargets(state)
    .filter((target) => isTargetFor(target, cluster.name))
    .map(({ name }) => ({ key: targetLocationKey(name), name, host: null, isChosen: true }))
  return [...hosts, ...targets].map(({ key, ...location }) => ({
    ...location,
    copy: repositoryCopyOf(volumes, key),
  }))
}

/**
 * True while the coordinator has no volume backups of a cluster but may still get them from a copy, for
 * example after the coordinator was recovered.
 */
export const isRecoveringVolumes = (state: FleetState, cluster: ClusterRow, now: Time): boolean => {
  const { repository, backups } = volumesOf(state, cluster)
  if (repository === null || (backups?.size ?? 0) > 0) return false
  const mayAnswer = (host: HostId | null): boolean => {
    const { online = true, onlineAt = now } = (host === null ? undefined : state.live.get(host)) ?? {}
    return online || now - onlineAt < RECONNECT_MS
  }
  return (
    backups === null ||
    hostCopyStateOf(state).placements === null ||
    copyLocationsOf(state, cluster).some(
      ({ host, copy }) => copy.returned === null && copy.failure === undefined && mayAnswer(host),
    )
  )
}
