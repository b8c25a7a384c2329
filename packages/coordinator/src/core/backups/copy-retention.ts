import type { Time } from '@drover/protocol'
import {
  type BackupManifest,
  backupSeriesOf,
  backupTimeOf,
  type RetentionPolicy,
  type RetentionReason,
} from '@drover/protocol/backups'
import { applyRetention } from './retention.ts'

export type CopyRetention = {
  readonly policy: RetentionPolicy
  readonly recentDays: number
  readonly now: Time
  readonly isRequested?: (backup: BackupManifest) => boolean
}

export type CopyVerdict = {
  readonly manifest: BackupManifest
  readonly isKept: boolean
  readonly reasons: readonly RetentionReason[]
}

/** Two archives of one snapshot differ only in the keys that open them. */
const contentOf = ({ id, cluster }: BackupManifest): string =>
  cluster === null ? id : `${cluster.snapshot.name} ${cluster.snapshot.sha256}`

const writtenOrder = (a: BackupManifest, b: BackupManifest): number =>
  a.epoch - b.epoch || a.createdAt - b.createdAt || Number(a.id > b.id) - Number(a.id < b.id)

/** Whether two archives of a series hold the same snapshot, and the first was written later. */
export const replacesCopy = (later: BackupManifest, earlier: BackupManifest): boolean =>
  contentOf(later) === contentOf(earlier) && writtenOrder(later, earlier) > 0

const judgeSeries = (series: readonly BackupManifest[], input: CopyRetention): readonly CopyVerdict[] => {
  const written = series.toSorted(writtenOrder)
  const current = new Map(written.map((manifest) => [contentOf(manifest), manifest]))
  const items = [...current.values()].toReversed().map((manifest) => ({
    manifest,
    at: backupTimeOf(manifest),
    since: manifest.createdAt,
    isRequested: input.isRequested?.(manifest) === true,
  }))
  const kept = new Map([...applyRetention(items, input)].map(([{ manifest }, why]) => [manifest, why]))
  return written
    .toReversed()
    .toSorted((a, b) => backupTimeOf(b) - backupTimeOf(a))
    .map((manifest) => ({
      manifest,
      isKept: kept.has(manifest),
      reasons: current.get(contentOf(manifest)) === manifest ? (kept.get(manifest) ?? []) : ['replaced'],
    }))
}

/**
 * Applies retention to the archives in one place, series by series and newest first. Of two archives of one
 * snapshot, only the later one counts.
 */
export const judgeCopies = (
  copies: readonly BackupManifest[],
  input: CopyRetention,
): readonly CopyVerdict[] =>
  [...Map.groupBy(copies, backupSeriesOf)]
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([, series]) => judgeSeries(series, input))
