import type { HostId, Message, Ms } from '@drover/protocol'
import { hostCopyStatusOf } from '../../backups/host-copies/copy-status.ts'
import type { DelayTimer } from './backup-delays.ts'
import {
  type BackupIndex,
  isTargetFor,
  type KnownBackup,
  newestBackupOf,
  type TargetLocation,
} from '../../backups/catalog/backup-index.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { hostCopyStateOf } from '../../backups/catalog/host-copy-state.ts'
import { isOffSite } from '../../fleet/state/backup-location.ts'

/** How long a copy may be missing. It is longer than Drover takes to replace an unreachable host. */
export const COPY_GRACE_MS = 20 * 60_000
/**
 * The assumed minimum speed in bytes per second. A transfer that reports no error is given the time that it
 * needs at this speed.
 */
const MIN_BANDWIDTH = 1_000_000

/** Why the newest backup has only one location. Only `lacking` is a fault. */
export type SingleLocation =
  | { readonly kind: 'no-other-host' }
  | { readonly kind: 'lacking'; readonly host: HostId | undefined; readonly reason: Message }

export type MissingCopies = {
  readonly single: SingleLocation | null
  /** The targets that have lacked the newest backup for too long. */
  readonly behind: readonly TargetLocation[]
}

type CopiesToCheck = {
  readonly index: BackupIndex
  readonly series: string
  readonly cluster: string | null
  readonly delayOf: DelayTimer
}

const graceFor = ({ bytes }: KnownBackup, bandwidth: number | null = null): Ms =>
  COPY_GRACE_MS + (1000 * bytes) / Math.min(MIN_BANDWIDTH, bandwidth ?? Infinity)

/** A folder on the coordinator's machine is the same location as the coordinator. */
const hasTwoLocations = ({ copies, isMisdated }: KnownBackup): boolean =>
  !isMisdated &&
  new Set(copies.map(({ location }) => (location?.isOnCoordinatorMachine === true ? null : location))).size >
    1

/** Explains why the newest backup isn't on another host, regardless of how long the copy has been missing. */
const explainNoHostCopy = (state: FleetState, series: string, newest: KnownBackup): SingleLocation | null => {
  const status = hostCopyStatusOf(state, series, newest.copies[0]?.signed)
  const placement = hostCopyStateOf(state).placements?.get(series)
  if (placement === undefined || status === null || status.missing === null) return null
  if (!status.isPossible) return { kind: 'no-other-host' }
  const { holders, missing: reason } = status
  const [host = placement.blocked?.host] = placement.holders.filter((one) => !holders.includes(one))
  return { kind: 'lacking', host, reason }
}

const findSingleLocation = (
  state: FleetState,
  { index, series, cluster, delayOf }: CopiesToCheck,
  newest: KnownBackup,
): SingleLocation | null => {
  const single = hasTwoLocations(newest) ? null : explainNoHostCopy(state, series, newest)
  if (single?.kind !== 'lacking')
    return index.targets.some((target) => isOffSite(target) && isTargetFor(target, cluster)) ? null : single
  const delay = delayOf('hosts', index.backupsOf(series).find(hasTwoLocations)?.at)
  return delay < (single.reason.code === 'copies.pending' ? graceFor(newest) : COPY_GRACE_MS) ? null : single
}

/** Finds the locations that should have the newest backup of a series and don't. */
export const findMissingCopies = (state: FleetState, subject: CopiesToCheck): MissingCopies => {
  const { index, series, cluster, delayOf } = subject
  const backups = index.backupsOf(series)
  const newest = newestBackupOf(backups)
  if (newest === undefined) return { single: null, behind: [] }
  const isBehind = (target: TargetLocation): boolean => {
    const held = newestBackupOf(backups, ({ location }) => location === target)
    const grace = target.error === null ? graceFor(newest, target.bandwidth) : COPY_GRACE_MS
    return held !== newest && delayOf(`target/${target.name}`, held?.at) >= grace
  }
  return {
    single: findSingleLocation(state, subject, newest),
    behind: index.targets.filter((target) => isTargetFor(target, cluster) && isBehind(target)),
  }
}
