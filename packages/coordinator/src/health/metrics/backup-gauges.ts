import { BACKUP_LOCATION_KINDS, type DataLoss } from '@drover/protocol/backups'
import { findCoordinatorBackupProblems } from '../findings/coordinator-backups.ts'
import type { BackupFacts } from '../backup-status/summary.ts'
import { type Gauges, type Measure, ofCoordinator, perOwner, type Sample } from './measure.ts'

const perStatus = (measure: (status: BackupFacts) => readonly Sample[]): Measure =>
  perOwner(({ backups }) => measure(backups))

const secondsAtRisk = ({ loses, restoresTo }: Pick<DataLoss, 'loses' | 'restoresTo'>): Sample[1] => {
  if (restoresTo !== null) return (now) => Math.max(0, now - restoresTo) / 1000
  return loses === 'nothing' ? 0 : Infinity
}

const newestByKind = ({ locations }: BackupFacts): readonly Sample[] =>
  BACKUP_LOCATION_KINDS.flatMap((kind): Sample[] => {
    const times = locations.filter((one) => one.kind === kind).map(({ newestAt }) => newestAt ?? 0)
    return times.length === 0 ? [] : [[{ kind }, Math.max(...times) / 1000]]
  })

export const BACKUP_GAUGES: Gauges = {
  drover_backup_locations: [
    "How many locations hold the newest backup. An empty cluster label stands for the coordinator's own state.",
    perStatus(({ backups, newest }) => [
      [{}, backups.find(({ name }) => name === newest)?.locations.length ?? 0],
    ]),
  ],
  drover_backup_location_timestamp_seconds: [
    'When the newest backup in each kind of location was taken: coordinator, host, s3, folder; 0: it has none.',
    perStatus(newestByKind),
  ],
  drover_data_at_risk_seconds: [
    'The changes that the worst loss of one host, or the loss of the site, would cost now, in objects or any volume; +Inf: all objects, or all of a volume.',
    perStatus(({ exposure }) =>
      Object.entries(exposure ?? {}).map(([loss, cost]) => [{ loss }, secondsAtRisk(cost)]),
    ),
  ],
  drover_restore_proved_timestamp_seconds: [
    'When a restore drill last passed; 0: never. Absent for a cluster without a backup.',
    perStatus(({ cluster, newest, lastProved }) =>
      cluster === null || newest === null ? [] : [[{}, (lastProved?.at ?? 0) / 1000]],
    ),
  ],
  drover_restore_drill_result: [
    '1 for the outcome of the last restore drill: passed, failed, skipped. Absent before the first.',
    perStatus(({ lastDrill }) =>
      lastDrill === null
        ? []
        : ['passed', 'failed', 'skipped'].map((outcome) => [
            { outcome },
            Number(outcome === lastDrill.outcome),
          ]),
    ),
  ],
  drover_backup_target_failing: [
    '1 if the last use of a backup target failed.',
    ofCoordinator(({ context }) =>
      [...context.state.backupLocations.values()].flatMap(({ kind, name, error }): Sample[] =>
        kind === 'host' ? [] : [[{ target: name }, Number(error !== null)]],
      ),
    ),
  ],
  drover_coordinator_backup_faults: [
    "Warnings about the coordinator's own backups and about targets, by finding. Absent if there is none.",
    ofCoordinator(({ context, now }) => {
      const warnings = findCoordinatorBackupProblems(context.state, now).filter(
        ({ level }) => level !== 'note',
      )
      return [...Map.groupBy(warnings, ({ said }) => said.code)].map(([finding, all]) => [
        { finding },
        all.length,
      ])
    }),
  ],
}
