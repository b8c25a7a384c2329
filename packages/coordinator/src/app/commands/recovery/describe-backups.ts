import { type BackupManifest, backupTimeOf } from '@drover/protocol/backups'
import { formatDuration } from '@drover/protocol/summary'
import type { DatabaseBackupSummary } from '../../../store/sqlite/restore-database.ts'
import type { Settings } from '../../../system/data-dir.ts'
import { type Candidate, groupByCluster, type VerifiedBackups } from './choose-backups.ts'

const ageOf = (manifest: BackupManifest, now: number): string =>
  `${formatDuration(Math.max(0, now - backupTimeOf(manifest)))} ago`

const nameOf = ({ manifest }: Candidate): string => manifest.cluster?.snapshot.cluster ?? '(coordinator)'

/** Renders `restore --list`. A restore tries the backups in this order. */
export const formatBackupList = (
  { coordinator, clusters }: VerifiedBackups,
  { recipients, now }: { readonly recipients: readonly string[]; readonly now: number },
): string => {
  const opens = ({ manifest }: Candidate): boolean =>
    manifest.cluster !== null || manifest.recipients.some((one) => recipients.includes(one))
  const rows = [...coordinator, ...groupByCluster(clusters).flat()].map((backup) => [
    nameOf(backup),
    backup.manifest.id,
    `${ageOf(backup.manifest, now)}${opens(backup) ? '' : ' (needs another recovery key)'}`,
  ])
  const width = Math.max(...rows.map(([name = '']) => name.length))
  return [['OF', 'BACKUP', 'TAKEN'], ...rows]
    .map(([name = '', id = '', age = '']) => `${name.padEnd(width)}  ${id.padEnd(29)}  ${age}\n`)
    .join('')
}

export type RecoveryPlan = {
  readonly manifest: BackupManifest
  readonly contents: DatabaseBackupSummary
  readonly clusterBackups: readonly Candidate[]
  readonly old: Settings
  readonly settings: Settings
}

const clusterLines = ({ contents, clusterBackups }: RecoveryPlan, now: number): readonly string[] => {
  const newest = groupByCluster(clusterBackups).flatMap(([first]) => first ?? [])
  const without = contents.clusters.filter((name) => !newest.some((backup) => nameOf(backup) === name))
  return [
    ...newest.map((backup) => `  cluster   ${nameOf(backup)}, backed up ${ageOf(backup.manifest, now)}`),
    ...without.map((name) => `  cluster   ${name}, with no backup in this location`),
  ]
}

export const formatRecoveryPlan = (plan: RecoveryPlan, now: number): string => {
  const { manifest, contents } = plan
  const address = plan.settings.advertise.join(' ')
  const before = plan.old.advertise.join(' ')
  return [
    `Backup ${manifest.id} of the coordinator is intact.`,
    `  taken     ${ageOf(manifest, now)}, by Drover ${manifest.drover}`,
    `  hosts     ${String(contents.hosts)}`,
    ...clusterLines(plan, now),
    ...contents.openRuns.map(({ id, cluster }) => `  open run  ${id} on ${cluster}: will be paused`),
    ...contents.openRollouts.map((id) => `  rollout   ${id}: will be paused`),
    `  address   ${address}${address === before ? '' : ` (was ${before}; --advertise sets another)`}`,
    '',
  ].join('\n')
}
