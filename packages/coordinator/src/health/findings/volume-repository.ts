import { createMessage, type Finding, type Time } from '@drover/protocol'
import { formatNameList, pluralize } from '@drover/protocol/summary'
import { LOW_DISK_SHARE } from '../../core/volumes/room.ts'
import { finding } from '../../core/planner/finding.ts'
import { notice, warning } from './levels.ts'
import { hasReturnedAll, isCopyCurrent } from '../../core/volumes/copies.ts'
import { volumeSettingsOf } from '../../core/volumes/policy.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { type CopyLocation, copyLocationsOf, fetchOf } from '../../backups/volumes/volume-copies.ts'
import type { VolumeStatus } from '../../backups/volumes/volume-status.ts'
import type { ClusterVolumes, WorkFailure } from '../../backups/volumes/volume-state.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { FOREIGN_HOST } from '../foreign-hosts.ts'
import { COPY_GRACE_MS } from './missing-copies.ts'
import { namesOf } from '../../core/planner/cluster-state/names.ts'

export type VolumeFindingInput = {
  readonly state: FleetState
  readonly cluster: ClusterRow
  readonly volumes: ClusterVolumes
  readonly all: readonly VolumeStatus[]
  readonly now: Time
}
type Input = VolumeFindingInput

/** The third attempt comes six minutes after the first, so a reboot raises no alert. */
export const FAILURES_BEFORE_ALERT = 3
/** How long work may take to end after it has exceeded a limit. */
const ENDING_MS = 60_000
const PRUNE_OVERDUE_MS = 2 * 86_400_000

export const needsAlert = (failure: WorkFailure | undefined): failure is WorkFailure =>
  failure !== undefined && (failure.isUrgent || failure.failed >= FAILURES_BEFORE_ALERT)

const isMember = ({ resolved }: ClusterRow, { host }: CopyLocation): boolean =>
  host !== null && Object.hasOwn(resolved.roles, host)

/**
 * Cluster-scoped API tokens can read these findings, so the findings name no host outside the cluster and
 * quote no target's error.
 */
const visibleNameOf = (cluster: ClusterRow, location: CopyLocation): string =>
  location.host === null || isMember(cluster, location) ? location.name : FOREIGN_HOST

const isBehind = ({ volumes, all, now }: Input, { isChosen, copy }: CopyLocation): boolean =>
  isChosen &&
  !isCopyCurrent(volumes, copy) &&
  needsAlert(copy.failure) &&
  all.some(({ backups }) => backups.some(({ at }) => at > (copy.synced?.at ?? 0) && now - at > COPY_GRACE_MS))

const findMissingCopies = (input: Input): readonly Finding[] =>
  copyLocationsOf(input.state, input.cluster)
    .filter((location) => location.copy.failure?.isUrgent === true || isBehind(input, location))
    .map((location) => {
      const { cluster } = input
      const { message = '', isUrgent = false } = location.copy.failure ?? {}
      const reason = isMember(cluster, location) || isUrgent ? message : 'it fails'
      const args = { cluster: cluster.name, location: visibleNameOf(cluster, location), reason }
      return warning('finding.volume-copy-behind', args)
    })

const findLowDisk = ({ cluster, volumes: { freeShare } }: Input): readonly Finding[] => {
  if (freeShare >= LOW_DISK_SHARE || volumeSettingsOf(cluster.spec) === null) return []
  const args = { cluster: cluster.name, free: Math.floor(freeShare * 100) }
  return [warning('finding.volume-disk', args)]
}

const findFailedMaintenance = ({ cluster, volumes: { maintenanceFailure } }: Input): readonly Finding[] => {
  if (!needsAlert(maintenanceFailure)) return []
  const args = { cluster: cluster.name, reason: maintenanceFailure.message }
  return [warning('finding.volume-prune-failed', args)]
}

/** A call on a dead disk or mount can't be ended, so such work never records its failure. */
const findStuckWork = ({ cluster, volumes, now }: Input): readonly Finding[] =>
  [...volumes.watches]
    .filter(({ abort, age }) => abort.signal.aborted && now - (age.exceededAt ?? now) > ENDING_MS)
    .map(({ name }) => warning('finding.volume-work-stuck', { cluster: cluster.name, work: name }))

const findHeldPrune = ({ state, cluster, volumes, now }: Input): readonly Finding[] => {
  const isOverdue = now - (volumes.repository?.prunedAt ?? now) > PRUNE_OVERDUE_MS
  const isStuck = ({ host, copy }: CopyLocation): boolean =>
    copy.failure !== undefined || (host !== null && state.live.get(host)?.online !== true)
  const awaited = copyLocationsOf(state, cluster).filter(
    (location) => !hasReturnedAll(volumes, location.copy) && isStuck(location),
  )
  if (awaited.length === 0 || !(isOverdue || volumes.freeShare < LOW_DISK_SHARE)) return []
  const locations = formatNameList(awaited.map((location) => visibleNameOf(cluster, location)))
  return [notice('finding.volume-prune-held', { cluster: cluster.name, locations })]
}

const findIncomplete = ({ cluster, all }: Input): readonly Finding[] =>
  all
    .filter(({ history, backups }) => history.length > backups.length)
    .map(({ name, history, backups }) => {
      const count = pluralize(history.length - backups.length, 'backup')
      const args = { cluster: cluster.name, claim: name, count, left: backups.length }
      return warning('finding.volume-backups-incomplete', args)
    })

const findFetch = ({ state, cluster, now }: Input): readonly Finding[] => {
  const obstacle = fetchOf(state, cluster, now)?.obstacle ?? null
  if (obstacle === null) return [notice('finding.volume-fetching', { cluster: cluster.name })]
  const { location, reach } = obstacle
  const { failure } = location.copy
  const isOwnError = reach === 'reachable' ? failure?.isUrgent === true : location.host !== null
  const reason = isOwnError || isMember(cluster, location) ? obstacle.reason : 'it fails'
  const args = { cluster: cluster.name, location: visibleNameOf(cluster, location), reason }
  const level = reach === 'absent' || needsAlert(failure) ? 'asks' : 'note'
  return [finding(level, createMessage('finding.volume-fetch-failed', args))]
}

const CHECKS = [findIncomplete, findLowDisk, findFailedMaintenance, findMissingCopies, findHeldPrune]

/** During a fetch, the usual advice to lower the retention or to remove a host could destroy the backups. */
export const findRepositoryProblems = (input: Input): readonly Finding[] =>
  [findStuckWork, ...(input.volumes.isFetching ? [findFetch] : CHECKS)].flatMap((check) => check(input))

export const MAX_NAMED_CLAIMS = 50

export const claimNamesOf = (volumes: readonly VolumeStatus[]): string =>
  formatNameList(namesOf(volumes), MAX_NAMED_CLAIMS)
