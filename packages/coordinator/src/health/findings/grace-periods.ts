import { createMessage, type Finding, type Time } from '@drover/protocol'
import { pluralize } from '@drover/protocol/summary'
import { BACKUP_NOUNS, countExpiringBackups } from '../../backups/retention/expiring-backups.ts'
import { finding } from '../../core/planner/finding.ts'
import { BACKUP_KINDS } from '../../core/volumes/spec-changes.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { formatUtcDate } from '../../system/format-date.ts'

/** Says how many backups stay only for their grace period, and until when. */
export const findExpiringBackups = (state: FleetState, cluster: ClusterRow, now: Time): readonly Finding[] =>
  BACKUP_KINDS.flatMap((kind) => {
    const grace = state.gracePeriods.get(cluster.uid)?.[kind] ?? null
    const count = grace === null ? 0 : countExpiringBackups(state, cluster, { kind, spec: cluster.spec, now })
    if (grace === null || count === 0) return []
    const args = { cluster: cluster.name, count: pluralize(count, BACKUP_NOUNS[kind]) }
    const message =
      grace.earlierCounts === null
        ? createMessage('finding.backups-expiring', {
            ...args,
            day: formatUtcDate(grace.countedAt + grace.remainingMs),
          })
        : createMessage('finding.backups-expiring.unapplied', args)
    return [finding('note', message)]
  })
