import { createMessage, type Message } from '@drover/protocol'
import type { DrillResult } from '@drover/protocol/backups'
import { pluralize } from '@drover/protocol/summary'
import { commit } from '../../fleet/commit.ts'
import type { ChangeDeps } from '../../fleet/context.ts'
import { type DrillRecord, drillRecordsSetting } from '../../fleet/state/drills.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { isDiskFault } from '../../store/is-disk-fault.ts'

const messageOf = (cluster: string, result: DrillResult): Message => {
  const { outcome, backup, location } = result
  const reason = result.reason ?? ''
  if (outcome === 'skipped') return createMessage('drill.skipped', { cluster, reason })
  if (outcome === 'failed') return createMessage('drill.failed', { cluster, backup, location, reason })
  const objects = pluralize(result.objects ?? 0, 'object')
  return createMessage('drill.passed', { cluster, backup, location, host: result.host ?? '', objects })
}

const recordAfter = (before: DrillRecord | undefined, last: DrillResult): DrillRecord => {
  if (last.outcome === 'passed') return { last, lastProved: last }
  return { lastProved: null, ...before, last, ...(last.outcome === 'failed' ? { unresolved: last } : {}) }
}

/**
 * Stores a drill's result with its event, and drops the records of deleted clusters. On a full disk the
 * result is kept in memory, so that the drill doesn't start again at once.
 */
export const recordDrillResult = (
  context: ChangeDeps,
  { uid, name }: ClusterRow,
  last: DrillResult,
): Promise<void> =>
  context.withLock(async () => {
    const { clusters, drills } = context.state
    const uids = new Set([...clusters.values()].map((cluster) => cluster.uid))
    if (!uids.has(uid)) return
    const record = recordAfter(drills.records.get(uid), last)
    const all = new Map([...drills.records].filter(([one]) => uids.has(one))).set(uid, record)
    const event = { at: last.at, cluster: name, host: last.host, run: null, said: messageOf(name, last) }
    await commit(context, { settings: [drillRecordsSetting(all)], events: [event] }).catch(
      (error: unknown) => {
        if (!isDiskFault(error)) throw error
      },
    )
    drills.records.set(uid, record)
  })
