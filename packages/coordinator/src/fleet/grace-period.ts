import { advanceGracePeriod, type GracePeriod } from '../core/backups/grace-period.ts'
import { type BackupKind, isTurnedOff } from '../core/volumes/spec-changes.ts'
import type { ClusterRow } from '../store/clusters.ts'
import type { Context } from './context.ts'

export type GraceDeps = Pick<Context, 'state' | 'now' | 'epoch'>

/** Returns a cluster's stored grace period, less the time that has passed since it was stored. */
export const gracePeriodOf = (
  { state, now, epoch }: GraceDeps,
  { uid, name, spec }: ClusterRow,
  kind: BackupKind,
): GracePeriod | null => {
  const run = state.specRuns.get(name)
  const appliedAt = run?.state.kind === 'done' ? run.endedAt : null
  const stored = state.gracePeriods.get(uid)?.[kind] ?? null
  return advanceGracePeriod(stored, { now: now(), epoch, appliedAt, isOff: isTurnedOff(kind, spec) })
}
