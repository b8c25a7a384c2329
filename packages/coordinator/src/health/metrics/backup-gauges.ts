import { BACKUP_LOCATION_KINDS, type DataLoss } from '@drover/protocol/backups'
import { findCoordinatorBackupProblems } from '../findings/coordinator-backups.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import type { BackupFacts } from '../backup-status/backup-status.ts'

export type BackupSource = {
  readonly context: { readonly state: FleetState }
  readonly backups: readonly BackupFacts[]
  readonly now: number
}
export type Sample = readonly [Readonly<Record<string, string>>, number]
type Measure = (source: BackupSource) => readonly Sample[]

/** Deleted clusters have no samples, and the coordinator's own have an empty `cluster`. */
const perOwner =
  (measure: (status: BackupFacts, now: number) => readonly Sample[]): Measure =>
  ({ backups, now }) =>
    backups
      .filter(({ exposure }) => exposure !== null)
      .flatMap((status) =>
        measure(status, now).map(([labels, value]): Sample => [
          { cluster: status.cluster ?? '', ...labels },
          value,
        ]),
      )

const secondsAtRisk = ({ loses, restoresTo }: DataLoss, now: number): number => {
  if (restoresTo !== null) return Math.max(0, now - restoresTo) / 1000
  return loses === 'nothing' ? 0 : Infinity
}

const newestByKind = ({ locations }: BackupFacts): readonly Sample[] =>
  BACKUP_LOCATION_KINDS.flatMap((kind): Sample[] => {
    const times = locations.filter((one) => one.kind === kind).map(({ newestAt }) => newestAt ?? 0)
    return times.length === 0 ? [] : [[{ kind }, Math.max(...times) / 1000]]
  })

export const BACKUP_GAUGES: Readonly<Record<string, readonly [help: string, measure: Measure]>> = {
  drover_backup_locations: [
    "How many locations hold the newest backup. An empty cluster label stands for the coordinator's own state.",
    perOwner(({ backups, newest }) => [
      [{}, backups.find(({ name }) => name === newest)?.locations.length ?? 0],
    ]),
  ],
  drover_backup_location_timestamp_seconds: [
    'When the newest backup in each kind of location was taken: coordinator, host, s3, folder; 0: it has none.',
    perOwner(newestByKind),
  ],
  drover_data_at_risk_seconds: [
    'The changes that the worst loss of one host, or the loss of the site, would cost now; +Inf: everything.',
    perOwner(({ exposure }, now) =>
      Object.entries(exposure ?? {}).map(([loss, cost]) => [{ loss }, secondsAtRisk(cost, now)]),
    ),
  ],
  drover_restore_proved_timestamp_seconds: [
    'When a restore drill last passed; 0: never. Absent for a cluster without a backup.',
    perOwner(({ cluster, newest, lastProved }) =>
      cluster === null || newest === null ? [] : [[{}, (lastProved?.at ?? 0) / 1000]],
    ),
  ],
  drover_restore_drill_result: [
    '1 for the outcome of the last restore drill: passed, failed, skipped. Absent before the first.',
    perOwner(({ lastDrill }) =>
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
    ({ context }) =>
      [...context.state.backupLocations.values()].flatMap(({ kind, name, error }): Sample[] =>
        kind === 'host' ? [] : [[{ target: name }, Number(error !== null)]],
      ),
  ],
  drover_coordinator_backup_faults: [
    "Warnings about the coordinator's own backups and about targets, by finding. Absent if there is none.",
    ({ context, now }) => {
      const warnings = findCoordinatorBackupProblems(context.state, now).filter(
        ({ level }) => level !== 'note',
      )
      return [...Map.groupBy(warnings, ({ said }) => said.code)].map(([finding, all]) => [
        { finding },
        all.length,
      ])
    },
  ],
}
