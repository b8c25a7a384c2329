import type { ScheduledJob, Time } from '@drover/protocol'
import { AUTO_SNAPSHOT_RETENTION } from '../core/schedule/job-order.ts'
import { selectCleanup } from '../core/snapshots/select-cleanup.ts'
import type { HostReader } from '../host/host.ts'
import { readClaimFile } from '../host/read/k3s-markers.ts'
import { readRollbackCopies } from '../host/read/rollback-copies.ts'
import { readAllSnapshots } from '../host/read/snapshots.ts'

const MINUTE_MS = 60_000

/**
 * Returns the job that deletes old rollback copies and old automatic snapshots, or null if none is old
 * enough. The job's time is rounded to the minute, so it runs at most once a minute.
 */
export const nextCleanupJob = async (host: HostReader, now: Time): Promise<ScheduledJob | null> => {
  const claim = await readClaimFile(host)
  if (claim === null || claim === 'damaged') return null
  const [snapshots, rollbackCopies] = await Promise.all([
    readAllSnapshots(host),
    readRollbackCopies(host, claim.incarnation),
  ])
  const { snapshots: names, folders } = selectCleanup({
    snapshots,
    rollbackCopies,
    cluster: claim.cluster,
    ...AUTO_SNAPSHOT_RETENTION,
    now,
  })
  return names.length + folders.length === 0
    ? null
    : { what: 'tidy', schedule: 'kept', at: Math.floor(now / MINUTE_MS) * MINUTE_MS }
}
