import { createMessage, type Finding, type Message, type Time } from '@drover/protocol'
import { formatDuration, formatNameList } from '@drover/protocol/summary'
import { claimNameOf } from '@drover/protocol/volumes'
import { exclusionOf, missingSettingOf, volumeSettingsOf } from '../../core/volumes/policy.ts'
import { readVolumeData } from '../../backups/loss/volume-data.ts'
import { OTHER_STORAGE } from '../../core/loss/cost-of-loss.ts'
import { finding } from '../../core/planner/finding.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { memberHostsOf, openRequests } from '../../fleet/state/queries.ts'
import {
  describeShrinking,
  earlierBackupOf,
  isSaved,
  type VolumeStatus,
  volumeStatusesOf,
} from '../../backups/volumes/volume-status.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { COPY_GRACE_MS } from './missing-copies.ts'
import { findDeletedClaims, findExceededBudgets, findPeaks } from './volume-costs.ts'
import { describeSetting, findDatabases, findFailedPauses, findOmittedFiles } from './volume-databases.ts'
import {
  claimNamesOf,
  FAILURES_BEFORE_ALERT,
  MAX_NAMED_CLAIMS,
  findRepositoryProblems,
  needsAlert,
  type VolumeFindingInput as Input,
} from './volume-repository.ts'
import { volumeStatesOf } from '../../backups/volumes/volume-state.ts'
import { mayGoAhead } from '../../fleet/state/activity.ts'
import { fetchStateOf } from '../../backups/volumes/volume-copies.ts'

const RECREATED_NOTICE_MS = 7 * 86_400_000

/** Names the volumes of a cluster whose spec doesn't say whether they are backed up. */
const findUnprotected = (state: FleetState, cluster: ClusterRow, now: Time): readonly Finding[] => {
  if (cluster.spec.volumeBackups !== undefined) return []
  const names = readVolumeData({ state, now }, cluster, (host) => host)
    .volumes.filter(({ machine }) => machine !== null && machine !== OTHER_STORAGE)
    .map(({ name }) => name)
  const args = { claims: formatNameList(names, MAX_NAMED_CLAIMS) }
  return names.length === 0 ? [] : [finding('note', createMessage('finding.volumes-unprotected', args))]
}

const findFailures = ({ cluster, volumes, all, now }: Input): readonly Finding[] => {
  const failed = volumes.isFetching ? [] : all.filter(({ state }) => state === 'failed')
  const isUrgent = ({ name, isOverdue = false }: VolumeStatus): boolean =>
    needsAlert(volumes.failures.get(name)) || (isOverdue && volumes.active?.claim !== name)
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
  if (!mayGoAhead(state, cluster.name, 'findings')) return []
  const since = Math.max(
    ...memberHostsOf(state, cluster.resolved.roles).map(({ id }) => state.live.get(id)?.onlineAt ?? 0),
  )
  const message = createMessage('finding.volumes-unreadable', { cluster: cluster.name, reason })
  return [finding(now - since > COPY_GRACE_MS ? 'asks' : 'note', message)]
}

const findStoppedWorkloads = ({ cluster, volumes: { startFailure } }: Input): readonly Finding[] => {
  if (startFailure === undefined) return []
  const args = { cluster: cluster.name, reason: startFailure.message }
  const level = startFailure.failed >= FAILURES_BEFORE_ALERT ? 'asks' : 'note'
  return [finding(level, createMessage('finding.volume-workload-stopped', args))]
}

const isRestoring = (state: FleetState, cluster: string): boolean =>
  !mayGoAhead(state, cluster, 'findings') &&
  openRequests(state, cluster).some(({ kind }) => kind === 'restore-volumes' || kind === 'recover')

const isLostForGood = ({ loss, history, claim }: VolumeStatus): boolean =>
  loss !== null && history.length === 0 && claim?.isDeleting === false

/** While the backups aren't all known, a claim may still turn out to have one. */
const findClaimsToStartEmpty = ({ state, cluster, all, now }: Input): readonly Finding[] => {
  const lost = all.filter(isLostForGood)
  if (lost.length === 0 || !fetchStateOf(state, cluster, now).areRecordsKnown) return []
  const names = lost.map(({ name }) => name).join(' ')
  const args = { cluster: cluster.name, claims: claimNamesOf(lost), names, reason: lost[0]?.loss ?? '' }
  return [finding('asks', createMessage('finding.volumes-to-start-empty', args))]
}

const findLostData = (input: Input): readonly Finding[] => {
  const { state: fleet, all, now } = input
  const cluster = input.cluster.name
  if (isRestoring(fleet, cluster)) return []
  const lost = all.filter(({ state, backups }) => state === 'lost' && backups.length > 0)
  const recreated = all.flatMap((one) => {
    const earlier = one.claim === undefined ? undefined : earlierBackupOf(one)
    if (earlier === undefined || now - earlier.at > RECREATED_NOTICE_MS) return []
    const args = { cluster, claim: one.name, backup: earlier.snapshot.slice(0, 8) }
    return [finding('note', createMessage('finding.volume-recreated', args))]
  })
  const args = { cluster, claims: claimNamesOf(lost), reason: lost[0]?.reason ?? '' }
  return [
    ...(lost.length === 0 ? [] : [finding('asks', createMessage('finding.volumes-to-restore', args))]),
    ...findClaimsToStartEmpty(input),
    ...recreated.slice(0, 3),
  ]
}

/** Gives the line for the spec, if that is all that these claims lack. */
const describeUnsaved = (
  { name: cluster, spec }: ClusterRow,
  own: readonly VolumeStatus[],
  reason: string,
): Message => {
  const claims = claimNamesOf(own)
  const setting = own[0]?.claim && missingSettingOf(spec, own[0].claim)
  if (!setting) return createMessage('finding.volumes-not-backed-up', { cluster, claims, reason })
  const names = own
    .slice(0, MAX_NAMED_CLAIMS)
    .map(({ name }) => name)
    .join(', ')
  const change =
    setting === 'shared' && volumeSettingsOf(spec)?.shared !== undefined
      ? `add this to volumeBackups.shared in the spec: \`${names}\``
      : describeSetting(spec, setting === 'csi' ? 'csi: true' : `shared: [${names}]`)
  return createMessage('finding.volumes-on-other-storage', { cluster, claims, change })
}

/**
 * Reports every claim without a current backup, whatever the reason, unless the claim is excluded or has its
 * own alert.
 */
const findClaimsWithoutBackup = ({ cluster, volumes, all }: Input): readonly Finding[] => {
  if (volumes.isFetching) return []
  const isUnsaved = ({ claim, state, backups, history }: VolumeStatus): boolean =>
    claim !== undefined &&
    exclusionOf(cluster.spec, claim.template) === null &&
    (state === 'not-covered' ||
      state === 'pending' ||
      (state === 'lost' && backups.length === 0 && history.length > 0))
  const hasEnded = ({ claim, state, backups }: VolumeStatus): boolean =>
    claim !== undefined && state === 'not-covered' && isSaved({ claim, backups })
  return [...Map.groupBy(all.filter(isUnsaved), ({ reason }) => reason ?? '')].map(([reason, own]) =>
    finding(own.some(hasEnded) ? 'asks' : 'note', describeUnsaved(cluster, own, reason)),
  )
}

const findShrunk = ({ cluster: { name: cluster }, all }: Input): readonly Finding[] =>
  all
    .filter(({ mode, lastFull }) => mode !== null && lastFull !== undefined)
    .map((one) => ({ cluster, claim: one.name, change: describeShrinking(one) }))
    .map((args) => finding('asks', createMessage('finding.volume-shrunk', args)))

const findOldFolders = ({ volumes }: Input): readonly Finding[] =>
  volumes.oldFolders
    .map(({ claim, hostName: host, path = '', volume }) => ({
      claim: claimNameOf(claim),
      host,
      path,
      volume,
    }))
    .map((args) => finding('note', createMessage('finding.volume-old-folder', args)))

const CHECKS = [
  findStoppedWorkloads,
  findLostData,
  findUnreadable,
  findFailures,
  findShrunk,
  findRepositoryProblems,
  findClaimsWithoutBackup,
  findFailedPauses,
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
  return [
    ...findUnprotected(state, cluster, now),
    ...(input === undefined ? [] : CHECKS.flatMap((check) => check(input))),
  ]
}
