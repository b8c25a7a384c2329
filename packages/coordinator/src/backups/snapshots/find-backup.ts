import { DroverError, type Snapshot } from '@drover/protocol'
import type { CachedBackup } from '../../core/backups/choose-backups.ts'
import type { Principal } from '../../store/auth/api-tokens.ts'
import { backupKey, type EarlierClusterBackup } from '../../store/backups/backups.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'

const MAX_NAME_LENGTH = 63
const CHECKSUM_DIGITS = 8

/**
 * Returns a snapshot's name with the start of its checksum appended, to make it unique. The result is a valid
 * snapshot name, so every API route accepts it.
 */
const longName = ({ name, sha256 }: Snapshot): string =>
  `${name.slice(0, MAX_NAME_LENGTH - CHECKSUM_DIGITS - 1)}.${sha256.slice(0, CHECKSUM_DIGITS)}`

/** Whether a backup of an earlier cluster shares its name with a different backup or snapshot. */
const isAmbiguous = (state: FleetState, backup: EarlierClusterBackup): boolean => {
  const { cluster, name, sha256 } = backup.snapshot
  const hasSameName = (other: Snapshot): boolean => other.cluster === cluster && other.name === name
  return (
    state.backups.has(backupKey(cluster, name)) ||
    [...state.earlierBackups.values()].some((other) => other !== backup && hasSameName(other.snapshot)) ||
    [...state.hosts.values()].some(({ facts }) =>
      facts?.value.facts.snapshots.some((reported) => hasSameName(reported) && reported.sha256 !== sha256),
    )
  )
}

/**
 * Returns the name to list for a backup of a deleted cluster whose name was reused: its snapshot name, with a
 * checksum suffix if that is ambiguous.
 */
export const listedBackupName = (state: FleetState, backup: EarlierClusterBackup): string =>
  isAmbiguous(state, backup) ? longName(backup.snapshot) : backup.snapshot.name

/**
 * Finds a backup of a deleted cluster whose name was reused, by its listed name. Callers whose API token is
 * restricted to one cluster find none.
 */
export const findEarlierClusterBackup = (
  state: FleetState,
  principal: Pick<Principal, 'cluster'>,
  { cluster, name }: { readonly cluster: string; readonly name: string | null },
): EarlierClusterBackup | undefined =>
  principal.cluster === null
    ? [...state.earlierBackups.values()]
        .filter(({ snapshot }) => snapshot.cluster === cluster)
        .find(
          (backup) =>
            longName(backup.snapshot) === name ||
            (backup.snapshot.name === name && !isAmbiguous(state, backup)),
        )
    : undefined

/** A backup of the latest cluster with a name, or of an earlier one. Only the latter has a `uid`. */
export type FoundBackup = CachedBackup | EarlierClusterBackup

const throwNotFound = (cluster: string, name: string): never => {
  throw new DroverError('copy.unknown', `there is no copy of snapshot ${name} of ${cluster}`)
}

type PathParams = { readonly name: string; readonly snapshot: string }

/** Finds the backup that a route's path names. */
export const findBackupByName = (
  state: FleetState,
  principal: Pick<Principal, 'cluster'>,
  { name: cluster, snapshot: name }: PathParams,
): FoundBackup | undefined =>
  state.backups.get(backupKey(cluster, name)) ?? findEarlierClusterBackup(state, principal, { cluster, name })

/** Returns the backup that a route's path names. Throws `copy.unknown` if there is none. */
export const requireBackupByName = (
  state: FleetState,
  principal: Pick<Principal, 'cluster'>,
  params: PathParams,
): FoundBackup => findBackupByName(state, principal, params) ?? throwNotFound(params.name, params.snapshot)

/**
 * Returns the backup of exactly this snapshot, for an approved restore. Throws `copy.unknown` if there is
 * none.
 */
export const requireBackupOfSnapshot = (
  { backups, earlierBackups }: FleetState,
  { cluster, name, sha256 }: Snapshot,
): FoundBackup =>
  [...backups.values(), ...earlierBackups.values()].find(
    ({ snapshot }) => snapshot.cluster === cluster && snapshot.name === name && snapshot.sha256 === sha256,
  ) ?? throwNotFound(cluster, name)
