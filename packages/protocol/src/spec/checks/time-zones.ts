import type { ClusterSpec } from '../../resources/cluster-spec.ts'
import { wallClockOf } from '../../schedule/wall-clock.ts'
import type { SpecIssue } from '../errors/spec-error.ts'

/** Rejects unknown time zones in the snapshot schedule and the maintenance window. */
export const checkTimeZones = ({ snapshots, upgrade }: ClusterSpec): readonly SpecIssue[] =>
  [
    { path: ['snapshots', 'timeZone'], value: snapshots === false ? undefined : snapshots.timeZone },
    { path: ['upgrade', 'timeZone'], value: upgrade?.timeZone },
  ]
    .filter(({ value }) => value !== undefined && wallClockOf(value) === null)
    .map((issue) => ({ ...issue, reason: "isn't a time zone: use a name such as UTC or Europe/Berlin" }))
