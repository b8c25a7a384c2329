// Lists a cluster's claims for the plan of a recovery, also if the API is gone.
import type { HostId, RequestParams, Time } from '@drover/protocol'
import { claimNameOf } from '@drover/protocol/volumes'
import { consistentBackupBefore } from '../../core/volumes/consistency.ts'
import { isStorageLost, type LostClaim, type Uncertainty } from '../../core/volumes/claim-outcomes.ts'
import { defaultBackupsOf } from '../../core/volumes/default-backups.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { nodeNameOfHost } from '../../fleet/state/host-name.ts'
import { hostByName, memberHostsOf, memberIdsIn } from '../../fleet/state/queries.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { fetchStateOf } from '../volumes/volume-copies.ts'
import { volumesOf } from '../volumes/volume-state.ts'
import { type VolumeStatus, volumeStatusesOf } from '../volumes/volume-status.ts'
import type { VolumeSource } from '../volumes/volume-items.ts'

type Source = { readonly state: FleetState; readonly now: Time }

export type BackedUpClaim = VolumeSource &
  Pick<VolumeStatus, 'loss'> &
  Pick<LostClaim, 'isLastFull' | 'consistent'>

/** `host` is the member that has or had its folder. */
export type KnownClaim = BackedUpClaim & {
  readonly host: HostId | undefined
  readonly volume: string
  readonly path: string | undefined
}

/** The cause may name a host of another cluster, so only the status gives it. */
export const FETCH_FAILED =
  "the volume backups can't be fetched from their copies, and drover status says why"

export const uncertaintyOf = ({ state, now }: Source, cluster: ClusterRow): Uncertainty => {
  const { areRecordsKnown, failure } = fetchStateOf(state, cluster, now)
  if (areRecordsKnown) return null
  return failure === null ? 'the volume backups are still being fetched' : FETCH_FAILED
}

/** Returns each claim that exists or has backups, with the backup that a restore takes. */
export const backedUpClaimsOf = (
  { state, now }: Source,
  cluster: ClusterRow,
): ReadonlyMap<string, BackedUpClaim & Pick<VolumeStatus, 'host'>> => {
  const { backups: histories, incomplete } = volumesOf(state, cluster)
  const defaults = defaultBackupsOf(histories ?? new Map<string, never>(), incomplete)
  return new Map(
    volumeStatusesOf(state, cluster, now).map(({ name, claim, host, loss, lastFull, backups }) => {
      const backup = defaults.get(name)
      const chosen = {
        backup,
        isLastFull: lastFull !== undefined && backup !== backups[0],
        consistent: consistentBackupBefore(backup, backups),
      }
      // A lost host keeps its role until its run ends.
      return host === undefined || cluster.resolved.lost?.[host.id] === undefined
        ? [name, { name, claim, host, loss, ...chosen }]
        : [name, { name, claim, host: undefined, loss: `${host.name} is lost`, ...chosen }]
    }),
  )
}

/**
 * A recovered coordinator has only its record of the bindings, which is as old as its database. A backup
 * without one is of a deleted claim, unless it is newer than the snapshot.
 */
const claimsWithoutApi = (source: Source, cluster: ClusterRow, snapshotAt: Time): readonly KnownClaim[] => {
  const bindings = volumesOf(source.state, cluster).bindings.filter(({ path }) => path !== undefined)
  const all = backedUpClaimsOf(source, cluster)
  const members = memberHostsOf(source.state, cluster.resolved.roles)
  const bound = bindings.map(({ claim, node, volume, path }) => {
    const name = claimNameOf(claim)
    const host = members.find((one) => nodeNameOfHost(cluster.resolved, one) === node)?.id
    const own = all.get(name) ?? { name, claim: undefined, loss: null, backup: undefined, isLastFull: false }
    return { ...own, host, volume, path }
  })
  const others = [...all.values()].flatMap((one) => {
    const { name, backup } = one
    if (backup === undefined || backup.isMounted === true || bound.some((other) => other.name === name))
      return []
    const host = members.find(({ id }) => id === backup.host)?.id
    return bindings.length === 0 || backup.at > snapshotAt
      ? [{ ...one, host, volume: backup.volume, path: backup.path }]
      : []
  })
  return [...bound, ...others]
}

/** Returns the claims whose volumes are folders on one host. */
export const knownClaimsOf = (source: Source, cluster: ClusterRow, snapshotAt: Time): readonly KnownClaim[] =>
  volumesOf(source.state, cluster).claims === null
    ? claimsWithoutApi(source, cluster, snapshotAt)
    : [...backedUpClaimsOf(source, cluster).values()].flatMap((one) => {
        const { volume, isDeleting } = one.claim ?? {}
        return volume?.local && !isDeleting
          ? [{ ...one, host: one.host?.id, volume: volume.name, path: volume.local.path }]
          : []
      })

/** Returns the CSI claims whose storage was on the lost hosts, and that their class and a backup can replace. */
export const lostMountedClaimsOf = (
  source: Source,
  cluster: ClusterRow,
  { hosts, successors }: Pick<RequestParams<'recover'>, 'hosts' | 'successors'>,
): readonly KnownClaim[] => {
  const { resolved } = cluster
  const rows = hosts.flatMap((name) => hostByName(source.state, name) ?? [])
  const isLost = (id: HostId): boolean =>
    resolved.lost?.[id] !== undefined || rows.some((row) => row.id === id)
  const lost = {
    nodes: [...hosts, ...rows.map((row) => nodeNameOfHost(resolved, row))],
    hasSurvivor: memberIdsIn(resolved.roles).some((id) => !successors.includes(id) && !isLost(id)),
  }
  return [...backedUpClaimsOf(source, cluster).values()].flatMap((one) => {
    const { claim, backup } = one
    if (!claim?.volume || claim.template.storageClass === '' || claim.isDeleting) return []
    if (backup === undefined || !isStorageLost(claim, lost)) return []
    const loss = 'its storage was on the lost hosts'
    return [{ ...one, loss, host: undefined, volume: claim.volume.name, path: undefined }]
  })
}
