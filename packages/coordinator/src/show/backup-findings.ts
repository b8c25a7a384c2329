import { type Finding, isGoodSnapshot, say, type Time } from '@drover/protocol'
import { count, span } from '@drover/protocol/say'
import { isMisdated } from '../core/copies/misdated.ts'
import type { ClusterRow } from '../store/clusters.ts'
import { copiesOf, hasWrongDate, newestBackupAt } from '../world/backups.ts'
import { nameOf } from '../world/name-of.ts'
import { toldSnapshots } from '../world/told-snapshots.ts'
import type { World } from '../world/world.ts'
import { nextAfter } from './late-snapshot.ts'

/** Long enough for an upload's first retries, and for a run that delays uploads. */
const UPLOAD_GRACE_MS = 3_600_000

/**
 * Returns when a backup became due, or null if none is. A backup is due once the servers have a good snapshot
 * newer than the newest backup. They may have pruned the first such snapshot since, so its scheduled time
 * counts too.
 */
const backupDueSince = (world: World, cluster: ClusterRow, now: Time): Time | null => {
  const newest = newestBackupAt(world, cluster, now) ?? cluster.createdAt
  const intact = copiesOf(world, cluster).filter(({ damage }) => damage === undefined)
  const copied = new Set(intact.map(({ snapshot }) => snapshot.name))
  const pending = toldSnapshots(world, cluster)
    .filter(({ host, snapshot }) => !world.copyRefusals.has(host) && isGoodSnapshot(snapshot, cluster.name))
    .filter(({ snapshot }) => !copied.has(snapshot.name) && !hasWrongDate(world, snapshot, now))
    .map(({ snapshot }) => snapshot.at)
    .filter((at) => at > newest)
  if (pending.length === 0) return null
  return Math.min(...pending, nextAfter(cluster.spec, newest) ?? Infinity)
}

const findLateBackup = (world: World, cluster: ClusterRow, now: Time): readonly Finding[] => {
  const due = backupDueSince(world, cluster, now)
  if (due === null || now - due < UPLOAD_GRACE_MS) return []
  const newest = newestBackupAt(world, cluster, now)
  const reason = world.copyErrors.get(cluster.name) ?? 'no upload has finished'
  const args = { cluster: cluster.name, reason }
  const said =
    newest === null
      ? say('finding.backup-missing', args)
      : say('finding.backup-late', { ...args, age: span(now - newest) })
  return [{ level: 'asks', said, on: [] }]
}

/** A damaged backup needs attention unless a newer one is intact. */
const findDamagedBackups = (world: World, cluster: ClusterRow, now: Time): readonly Finding[] =>
  copiesOf(world, cluster).flatMap(({ snapshot, damage }) => {
    if (damage === undefined) return []
    const said = say('finding.backup-damaged', {
      cluster: cluster.name,
      snapshot: snapshot.name,
      reason: damage,
    })
    return [
      { level: snapshot.at < (newestBackupAt(world, cluster, now) ?? 0) ? 'note' : 'asks', said, on: [] },
    ]
  })

const findFutureSnapshots = (world: World, cluster: ClusterRow, now: Time): readonly Finding[] => {
  const future = toldSnapshots(world, cluster).filter(
    ({ snapshot }) => snapshot.cluster === cluster.name && isMisdated(snapshot, now),
  )
  return [...Map.groupBy(future, ({ host }) => host)].map(([host, held]) => ({
    level: 'asks',
    said: say('finding.snapshot-future', {
      cluster: cluster.name,
      server: nameOf(world, host),
      snapshots: count(held.length, 'snapshot'),
      ahead: span(Math.max(...held.map(({ snapshot }) => snapshot.at)) - now),
    }),
    on: [host],
  }))
}

/** Finds problems with a cluster's backups: overdue, damaged, or dated in the future. */
export const findBackupProblems = (world: World, cluster: ClusterRow, now: Time): readonly Finding[] => [
  ...findLateBackup(world, cluster, now),
  ...findDamagedBackups(world, cluster, now),
  ...findFutureSnapshots(world, cluster, now),
]
