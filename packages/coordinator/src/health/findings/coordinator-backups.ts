import { createMessage, type Finding, formatMessage, type Time } from '@drover/protocol'
import { COORDINATOR_SERIES } from '@drover/protocol/backups'
import { formatNameList } from '@drover/protocol/summary'
import { finding } from '../../core/planner/finding.ts'
import { notice, warning } from './levels.ts'
import { currentUntilOf } from '../../backups/archives/local-archives.ts'
import { isCopyable } from '../../backups/host-copies/copy-status.ts'
import { type DelayTimer, timeDelays, backupDelaysOf } from './backup-delays.ts'
import { type BackupIndex, newestBackupOf, recentBackupIndex } from '../../backups/catalog/backup-index.ts'
import { clusterOfHost } from '../../fleet/state/queries.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { COORDINATOR_BACKUP_TASK, MIN_REPORTED_FAILURE_MS } from '../../fleet/state/tasks.ts'
import { checkBackupProtection } from './backup-protection.ts'
import {
  COPY_GRACE_MS,
  findMissingCopies,
  type MissingCopies,
  type SingleLocation,
} from './missing-copies.ts'

/** The coordinator backs itself up every hour, or finds that nothing has changed. */
const MAX_BACKUP_AGE_MS = 2 * 3_600_000

type Input = { readonly index: BackupIndex; readonly delayOf: DelayTimer; readonly now: Time }

const findLateBackup = (state: FleetState, { index, delayOf, now }: Input): Finding[] => {
  const task = state.tasks.get(COORDINATOR_BACKUP_TASK)
  if (task === undefined || task.state === 'held') return []
  const late = (reason: string): Finding[] => [warning('finding.coordinator-backup-late', { reason })]
  const failure = task.failures.get(null)
  if (failure !== undefined && now - failure.since >= MIN_REPORTED_FAILURE_MS) return late(failure.message)
  const { at = -Infinity } = newestBackupOf(index.backupsOf(COORDINATOR_SERIES)) ?? {}
  return now - currentUntilOf(state, at) >= MAX_BACKUP_AGE_MS && delayOf('backup') >= COPY_GRACE_MS
    ? late('no backup has finished for more than two hours')
    : []
}

const singleLocationFinding = (state: FleetState, single: SingleLocation): Finding => {
  if (single.kind === 'no-other-host') return notice('finding.coordinator-no-other-host')
  const { host, reason } = single
  if (reason.code === 'copies.no-recovery-key') return warning('finding.coordinator-backup-locked')
  // An unreachable member already causes an alert for its cluster.
  const hasAlert =
    reason.code === 'copies.unreachable' && host !== undefined && clusterOfHost(state, host) !== null
  const message = createMessage('finding.coordinator-one-location', { reason: formatMessage(reason) })
  return finding(hasAlert ? 'note' : 'asks', message)
}

/** Reports a coordinator backup that no recovery key can decrypt. A target stores such a backup anyway. */
const findLockedBackup = ({ index, delayOf }: Input): Finding[] => {
  const copies = newestBackupOf(index.backupsOf(COORDINATOR_SERIES))?.copies ?? []
  const isLocked = copies.some(({ location, signed }) => location !== null && signed && !isCopyable(signed))
  return isLocked && delayOf('key') >= COPY_GRACE_MS ? [warning('finding.coordinator-backup-locked')] : []
}

/** Reports each failing or lagging target once, however many clusters are affected. */
const findTargetProblems = (state: FleetState, input: Input, own: MissingCopies): Finding[] => {
  const { index, delayOf, now } = input
  const owners = [...(index.targets.length === 0 ? [] : state.clusters.values())]
    .map((cluster) => ({ name: cluster.name, behind: checkBackupProtection(state, cluster, now).behind }))
    .concat({ name: 'the coordinator', behind: own.behind })
  return index.targets.flatMap((target): Finding[] => {
    const { name: id, error: reason } = target
    const lacking = owners.filter(({ behind }) => behind.includes(target)).map(({ name }) => name)
    const isFailing = reason !== null && (delayOf(`error/${id}`) >= COPY_GRACE_MS || lacking.length > 0)
    if (isFailing) return [warning('finding.target-failing', { id, reason })]
    return lacking.length === 0
      ? []
      : [warning('finding.target-behind', { id, owners: formatNameList(lacking) })]
  })
}

/**
 * Finds the problems with the coordinator's own backups and with the targets. Warnings among them cause
 * alerts.
 */
export const findCoordinatorBackupProblems = (state: FleetState, now: Time): Finding[] =>
  timeDelays(backupDelaysOf(state), { series: COORDINATOR_SERIES, now }, (delayOf) => {
    const input = { index: recentBackupIndex(state, now), delayOf, now }
    const missing = findMissingCopies(state, { ...input, series: COORDINATOR_SERIES, cluster: null })
    return [
      ...findLateBackup(state, input),
      ...(missing.single === null ? findLockedBackup(input) : [singleLocationFinding(state, missing.single)]),
      ...findTargetProblems(state, input, missing),
    ]
  })
