// Decides which changes of a spec start a grace period.
import { canonicalJson, type ClusterSpec, type Json } from '@drover/protocol'
import type { RetentionPolicy } from '@drover/protocol/backups'
import { lowersCounts } from '../backups/grace-period.ts'
import { snapshotCountsOf } from '../backups/snapshot-policy.ts'
import { volumePolicyOf, volumeSettingsOf } from './policy.ts'

export const BACKUP_KINDS = ['snapshots', 'volumes'] as const
export type BackupKind = (typeof BACKUP_KINDS)[number]

type BackupSpec = Pick<ClusterSpec, 'snapshots' | 'volumeBackups'>

export const countsOf = (kind: BackupKind, spec: BackupSpec): RetentionPolicy =>
  kind === 'snapshots' ? snapshotCountsOf(spec) : volumePolicyOf(spec).retention

export const isTurnedOff = (kind: BackupKind, spec: BackupSpec): boolean =>
  kind === 'snapshots' ? spec.snapshots === false : volumeSettingsOf(spec) === null

/** The settings that decide when backups are made, and of what. */
const scheduleOf = (kind: BackupKind, spec: BackupSpec): Json => {
  if (kind === 'snapshots')
    return spec.snapshots === false ? null : [spec.snapshots.schedule, spec.snapshots.timeZone]
  const settings = volumeSettingsOf(spec)
  if (settings === null) return null
  const { schedule, timeZone } = volumePolicyOf(spec)
  const { include = [], exclude = [], folders = [], claims = [], shared = null } = settings
  const { databases, excludeCaches, csi } = settings
  const selection = [include, exclude, folders, shared, csi, excludeCaches]
  return [schedule, timeZone, claims, databases, selection] as Json
}

/**
 * Whether existing backups may go sooner with the new spec. Lower counts aren't the only cause: another
 * schedule or mode brings new backups that displace them, and a claim that is selected again gets the
 * counts.
 */
export const mayDisplaceBackups = (kind: BackupKind, before: BackupSpec, after: BackupSpec): boolean =>
  lowersCounts(countsOf(kind, before), countsOf(kind, after)) ||
  canonicalJson(scheduleOf(kind, before)) !== canonicalJson(scheduleOf(kind, after))
