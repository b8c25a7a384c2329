import { createMessage, type Finding, HOUR_MS, type Time } from '@drover/protocol'
import { formatDuration } from '@drover/protocol/summary'
import { claimNameOf } from '@drover/protocol/volumes'
import { exclusionOf, volumeSettingsOf } from '../../core/volumes/policy.ts'
import { finding } from '../../core/planner/finding.ts'
import { notice, warning } from './levels.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { memberHostsOf, openRequests } from '../../fleet/state/queries.ts'
import {
  describeShrinking,
  isSaved,
  type VolumeStatus,
  volumeStatusesOf,
} from '../../backups/volumes/volume-status.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { backupBeforeRecreation } from '../../backups/volumes/choose-backups.ts'
import { COPY_GRACE_MS } from './missing-copies.ts'
import { findDeletedClaims, findExceededBudgets, findPeaks } from './volume-costs.ts'
import { findDatabases, findOmittedFiles, findUnreliableBackups } from './volume-databases.ts'
import {
  claimNamesOf,
  FAILURES_BEFORE_ALERT,
  MAX_NAMED_CLAIMS,
  findRepositoryProblems,
  needsAlert,
  type VolumeFindingInput as Input,
} from './volume-repository.ts'
import { volumeStatesOf } from '../../backups/volumes/volume-state.ts'
import { latenessOf } from '../../fleet/state/absences.ts'
import { mayGoAhead } from '../../fleet/state/activity.ts'
import { fetchStateOf } from '../../backups/volumes/volume-copies.ts'

/** How long a new CSI or NFS volume may wait for its first pod. */
const FIRST_MOUNT_MS = HOUR_MS

const findFailures = ({ cluster, volumes, all, now }: Input): readonly Finding[] => {
  const failed = volumes.isFetching ? [] : all.filter(({ state }) => state === 'failed')
  const isUrgent = ({ name, isOverdue = false }: VolumeStatus): boolean =>
    needsAlert(volumes.failures.get(name)) || (isOverdue && volumes.active?.claims.includes(name) !== true)
  const first = failed.find(isUrgent) ?? failed[0]
  if (first === undefined) return []
  const [newest] = first.backups
  const last = newest === undefined ? 'no backup yet' : `last backup ${formatDuration(now - newest.at)} ago`
  const reason = `${failed.length > 1 ? `${first.name}: ` : ''}${volumes.read?.error ?? first.reason ?? ''}`
  const message = createMessage('finding.volume-backup-failed', {
    cluster: cluster.name,
    claims: claimNamesOf(failed),
    last,
    reason,
  })
  return [finding(isUrgent(first) ? 'asks' : 'note', message)]
}

const findUnreadable = ({ state, cluster, volumes: { claims, read }, now }: Input): readonly Finding[] => {
  const reason = read?.error ?? null
  if (claims !== null || reason === null || volumeSettingsOf(cluster.spec) === null) return []
  // A new cluster has no API until its first run has started one.
  if (!mayGoAhead(state, cluster.name, 'needs-rest')) return []
  const since = Math.max(
    ...memberHostsOf(state, cluster.resolved.roles).map(({ id }) => state.live.get(id)?.onlineAt ?? 0),
  )
  const message = createMessage('finding.volumes-unreadable', { cluster: cluster.name, reason })
  const isLate = latenessOf(state, cluster, { dueAt: since, now }) > COPY_GRACE_MS
  return [finding(isLate ? 'asks' : 'note', message)]
}

const findStoppedWorkloads = ({ cluster, volumes: { startFailure } }: Input): readonly Finding[] => {
  if (startFailure === undefined) return []
  const args = { cluster: cluster.name, reason: startFailure.message }
  const level = startFailure.failed >= FAILURES_BEFORE_ALERT ? 'asks' : 'note'
  return [finding(level, createMessage('finding.volume-workload-stopped', args))]
}

const isRestoring = (state: FleetState, cluster: string): boolean =>
  !mayGoAhead(state, cluster, 'needs-rest') &&
  openRequests(state, cluster).some(({ kind }) => kind === 'restore-volumes' || kind === 'recover')

const isLostForGood = ({ loss, history, claim }: VolumeStatus): boolean =>
  loss !== null && history.length === 0 && claim?.isDeleting === false

/** While the backups aren't all known, a claim may still turn out to have one. */
const findClaimsToStartEmpty = ({ state, cluster, all, now }: Input): readonly Finding[] => {
  const lost = all.filter(isLostForGood)
  if (lost.length === 0 || !fetchStateOf(state, cluster, now).areRecordsKnown) return []
  const names = lost.map(({ name }) => name).join(' ')
  const args = { cluster: cluster.name, claims: claimNamesOf(lost), names, reason: lost[0]?.loss ?? '' }
  return [warning('finding.volumes-to-start-empty', args)]
}

const findLostData = (input: Input): readonly Finding[] => {
  const { state: fleet, all, now } = input
  const cluster = input.cluster.name
  if (isRestoring(fleet, cluster)) return []
  const lost = all.filter(({ state, backups }) => state === 'lost' && backups.length > 0)
  const recreated = all.flatMap((one) => {
    const earlier = backupBeforeRecreation(one, now)
    if (earlier === undefined) return []
    const args = { cluster, claim: one.name, backup: earlier.snapshot.slice(0, 8) }
    return [notice('finding.volume-recreated', args)]
  })
  const args = { cluster, claims: claimNamesOf(lost), reason: lost[0]?.reason ?? '' }
  return [
    ...(lost.length === 0 ? [] : [warning('finding.volumes-to-restore', args)]),
    ...findClaimsToStartEmpty(input),
    ...recreated.slice(0, 3),
  ]
}

/** A claim that can't get a backup until somebody changes it, its pods or the spec. */
const isUncovered = ({ volumes, now }: Input, { state, claim, backups }: VolumeStatus): boolean => {
  if (state === 'not-covered') return true
  if (claim?.volume?.mount?.pod !== null || claim.isDeleting || isSaved({ claim, backups })) return false
  return now - (volumes.seenSince.get(claim.volume.name) ?? now) > FIRST_MOUNT_MS
}

const groupByReason = (statuses: readonly VolumeStatus[]) => [
  ...Map.groupBy(statuses, ({ reason }) => reason ?? ''),
]

/**
 * Reports every claim without a current backup, whatever the reason, unless the claim is excluded or has its
 * own alert.
 */
const findClaimsWithoutBackup = (input: Input): readonly Finding[] => {
  const { name: cluster, spec } = input.cluster
  if (input.volumes.isFetching) return []
  const unsaved = input.all.filter(
    ({ claim, state, backups, history }) =>
      claim !== undefined &&
      exclusionOf(spec, claim) === null &&
      (state === 'not-covered' ||
        state === 'pending' ||
        (state === 'lost' && backups.length === 0 && history.length > 0)),
  )
  const { uncovered = [], waiting = [] } = Object.groupBy(unsaved, (one) =>
    isUncovered(input, one) ? 'uncovered' : 'waiting',
  )
  const faults = groupByReason(uncovered).map(([reason, own]) => {
    const names = own.slice(0, MAX_NAMED_CLAIMS).map(({ name }) => name)
    const args = { cluster, claims: claimNamesOf(own), reason, names: names.join(', ') }
    return warning('finding.volumes-not-covered', args)
  })
  const notices = groupByReason(waiting).map(([reason, own]) =>
    notice('finding.volumes-not-backed-up', { cluster, claims: claimNamesOf(own), reason }),
  )
  return [...faults, ...notices]
}

const findShrunk = ({ cluster: { name: cluster }, all }: Input): readonly Finding[] =>
  all
    .filter(({ mode, lastFull }) => mode !== null && lastFull !== undefined)
    .map((one) => ({ cluster, claim: one.name, change: describeShrinking(one) }))
    .map((args) => warning('finding.volume-shrunk', args))

const findOldFolders = ({ volumes }: Input): readonly Finding[] =>
  volumes.oldFolders
    .map(({ claim, hostName: host, path = '', volume }) => ({
      claim: claimNameOf(claim),
      host,
      path,
      volume,
    }))
    .map((args) => notice('finding.volume-old-folder', args))

const CHECKS = [
  findStoppedWorkloads,
  findLostData,
  findUnreadable,
  findFailures,
  findShrunk,
  findUnreliableBackups,
  findRepositoryProblems,
  findClaimsWithoutBackup,
  findDatabases,
  findOmittedFiles,
  findExceededBudgets,
  findPeaks,
  findDeletedClaims,
  findOldFolders,
]

export const findVolumeProblems = (state: FleetState, cluster: ClusterRow, now: Time): readonly Finding[] => {
  const volumes = volumeStatesOf(state).get(cluster.uid)
  const input = volumes && { state, cluster, volumes, now, all: volumeStatusesOf(state, cluster, now) }
  return input === undefined ? [] : CHECKS.flatMap((check) => check(input))
}
