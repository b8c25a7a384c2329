// Notices about backups that cost more writes or room than a user would expect.
import { DAY_MS, type Finding, type HostId } from '@drover/protocol'
import { formatSize } from '@drover/protocol/summary'
import type { VolumeStatus } from '../../backups/volumes/volume-status.ts'
import { COORDINATOR_MACHINE } from '../../core/loss/cost-of-loss.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { notice } from './levels.ts'
import { claimNamesOf, type VolumeFindingInput as Input } from './volume-repository.ts'

/** A claim that was deleted by mistake is usually missed sooner. */
const DELETED_NOTICE_MS = 7 * DAY_MS

/** A backup that is due by now waits for something else. */
export const findExceededBudgets = ({ state, all, now }: Input): readonly Finding[] => {
  const delayed = all.filter(({ spentDisk, dueAt }) => typeof spentDisk === 'string' && (dueAt ?? 0) > now)
  return [...Map.groupBy(delayed, ({ spentDisk }) => spentDisk)].map(([disk, own]) => {
    const machine = disk === COORDINATOR_MACHINE ? 'the coordinator' : hostNameOf(state, disk as HostId)
    return notice('finding.volume-over-budget', { claims: claimNamesOf(own), machine })
  })
}

export const findPeaks = ({ cluster: { name: cluster }, all }: Input): readonly Finding[] =>
  all.flatMap(({ name: claim, mode, backups }) => {
    const [newest] = backups
    const peak = backups.find(({ snapshot }) => snapshot === newest?.peak?.snapshot)
    if (mode === null || newest === undefined || peak === undefined || peak.bytes <= newest.bytes) return []
    const sizes = { size: formatSize(newest.bytes), peak: formatSize(peak.bytes) }
    const args = { cluster, claim, ...sizes, backup: peak.snapshot.slice(0, 8) }
    return [notice('finding.volume-after-peak', args)]
  })

/** The backups share most of their data, so the largest stands for all. */
const sizeOf = ({ history }: VolumeStatus): number => Math.max(0, ...history.map(({ bytes }) => bytes))

export const findDeletedClaims = ({ cluster, all, now }: Input): readonly Finding[] => {
  const old = all.filter(
    ({ state, history: [newest] }) => state === 'deleted' && now - (newest?.at ?? now) > DELETED_NOTICE_MS,
  )
  const size = formatSize(old.reduce((sum, one) => sum + sizeOf(one), 0))
  const args = { cluster: cluster.name, claims: claimNamesOf(old), size }
  return old.length === 0 ? [] : [notice('finding.volumes-deleted', args)]
}
