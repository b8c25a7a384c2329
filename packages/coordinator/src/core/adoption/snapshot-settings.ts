import { type ClusterSpec, CronSchema, type K3sConfig } from '@drover/protocol'
import type { K3sFlagValues } from './effective-settings.ts'

const CRON = 'etcd-snapshot-schedule-cron'
const RETENTION = 'etcd-snapshot-retention'
const MAX_KEEP = 64

const DESCRIPTORS: ReadonlyMap<string, string> = new Map([
  ['@hourly', '0 * * * *'],
  ['@daily', '0 0 * * *'],
  ['@midnight', '0 0 * * *'],
  ['@weekly', '0 0 * * 0'],
  ['@monthly', '0 0 1 * *'],
  ...[1, 2, 3, 4, 6, 8, 12].map(
    (hours) => [`@every ${String(hours)}h`, `0 */${String(hours)} * * *`] as const,
  ),
])

/** The part of a spec's `snapshots` field that can be derived from k3s flags. */
type SnapshotFields = {
  readonly schedule?: string
  readonly timeZone?: string
  readonly keep?: number
}

const WEEKDAYS = 'sun mon tue wed thu fri sat'.split(' ')

/** Rewrites weekday names as numbers and `?` as `*`, since k3s's cron syntax allows both. */
const withNumbers = (cron: string): string =>
  cron.replaceAll('?', '*').replaceAll(/[a-z]+/gi, (name) => {
    const day = WEEKDAYS.indexOf(name.toLowerCase())
    return day < 0 ? name : String(day)
  })

const scheduleOf = (flags: K3sFlagValues): SnapshotFields => {
  const [, timeZone, text = ''] = /^(?:(?:CRON_)?TZ=(\S+)\s+)?(.*)$/s.exec(flags[CRON]?.join() ?? '') ?? []
  const schedule = DESCRIPTORS.get(text) ?? withNumbers(text.trim().replaceAll(/\s+/g, ' '))
  if (!CronSchema.safeParse(schedule).success) return {}
  return timeZone === undefined ? { schedule } : { schedule, timeZone }
}

/** The schedule and retention of k3s's snapshots. A retention of 0, which keeps all, becomes the maximum. */
export const snapshotSpecFromFlags = (flags: K3sFlagValues): SnapshotFields => {
  const keep = Number(flags[RETENTION]?.join())
  if (!Number.isInteger(keep)) return scheduleOf(flags)
  return { ...scheduleOf(flags), keep: keep < 1 ? MAX_KEEP : Math.min(keep, MAX_KEEP) }
}

/** The flags of k3s's own snapshots. */
const SNAPSHOT_FLAGS = /^etcd-(?:disable-snapshots|snapshot-.+|s3(?:-.+)?)$/

/** True if a spec's `snapshots` can't do what these flags do, so that k3s's own snapshots have to go on. */
export const needsK3sSnapshots = (flags: K3sFlagValues): boolean => {
  const { schedule, keep } = snapshotSpecFromFlags(flags)
  return Object.entries(flags).some(([flag, values]) => {
    if (flag === CRON) return schedule === undefined
    if (flag === RETENTION) return keep !== Number(values.join())
    return (flag === 'etcd-s3' || flag.startsWith('etcd-snapshot-')) && values.join() !== 'false'
  })
}

/** True if a host's config sets up k3s's own snapshots. */
export const hasK3sSnapshots = (config: K3sConfig): boolean =>
  Object.keys(config).some((flag) => flag === 'etcd-s3' || flag.startsWith('etcd-snapshot-'))

export const withoutSnapshotFlags = (flags: K3sFlagValues): K3sFlagValues =>
  Object.fromEntries(Object.entries(flags).filter(([flag]) => !SNAPSHOT_FLAGS.test(flag)))

/** The k3s snapshot behaviour that is lost when Drover's snapshots replace it. */
type LostSnapshotSettings = {
  readonly uploadsToS3: boolean
  /** Snapshot flags that have no effect afterwards, as `name=value`. */
  readonly flags: readonly string[]
}

/** Compares k3s's snapshot settings with a spec's. Returns null if k3s's snapshots are disabled. */
export const findLostSnapshotSettings = (
  flags: K3sFlagValues,
  snapshots: ClusterSpec['snapshots'],
): LostSnapshotSettings | null => {
  if (flags['etcd-disable-snapshots']?.join() === 'true') return null
  const { schedule, timeZone } = scheduleOf(flags)
  const isFollowed = (flag: string, value: string): boolean => {
    if (snapshots === false) return false
    if (flag === RETENTION) return Number(value) === snapshots.keep
    return (
      flag === CRON && schedule === snapshots.schedule && [undefined, snapshots.timeZone].includes(timeZone)
    )
  }
  const lost = Object.entries(flags).flatMap(([flag, values]) => {
    const value = values.join()
    return flag.startsWith('etcd-snapshot-') && value !== 'false' && !isFollowed(flag, value)
      ? [`${flag}=${value}`]
      : []
  })
  return { uploadsToS3: flags['etcd-s3']?.join() === 'true', flags: lost.toSorted() }
}
