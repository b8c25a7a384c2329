import { RequestIdSchema, type Snapshot, snapshotNameForRequest, type StepParams } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import type { BackupProvenance } from '../../core/backups/choose-backups.ts'
import { backupKey } from '../../store/backups/backups.ts'
import { stepParamsOf } from '../../fleet/state/orders.ts'
import { readActionKeysOfRuns } from '../../store/orders.ts'
import { readExistingRequestIds } from '../../store/requests.ts'
import { countServersWithSnapshot } from './reported-snapshots.ts'

const MANUAL_PREFIX = 'manual-'
const SCHEDULED_PREFIX = 'snapshot-'

/**
 * Returns the snapshot names that match a stored operator request. The `manual-` prefix proves nothing,
 * because a host can choose any name.
 */
export const filterRequestedSnapshots = async (
  { db }: Pick<Context, 'db'>,
  cluster: string,
  names: readonly string[],
): Promise<ReadonlySet<string>> => {
  const ids = names
    .filter((name) => name.startsWith(MANUAL_PREFIX))
    .map((name) => RequestIdSchema.safeParse(`req-${name.slice(MANUAL_PREFIX.length)}`))
    .flatMap(({ data }) => (data === undefined ? [] : [data]))
  const known =
    ids.length === 0
      ? []
      : await readExistingRequestIds(db, { cluster, kinds: ['snapshot', 'restore-volumes'], ids })
  return new Set(known.map(snapshotNameForRequest))
}

/**
 * Returns why a snapshot can be trusted: an operator requested it (`asked`) or several servers reported it
 * (`shared`). It is `alone` if only one server reported it.
 */
export const snapshotProvenanceOf = async (
  context: Pick<Context, 'db' | 'state'>,
  snapshot: Pick<Snapshot, 'cluster' | 'name' | 'incarnation' | 'sha256'>,
): Promise<BackupProvenance> => {
  const { cluster, name } = snapshot
  const backup = context.state.backups.get(backupKey(cluster, name))
  if (backup !== undefined && backup.snapshot.sha256 === snapshot.sha256 && backup.word !== 'alone')
    return backup.word
  if ((await filterRequestedSnapshots(context, cluster, [name])).size > 0) return 'asked'
  return countServersWithSnapshot(context.state, snapshot) > 1 ? 'shared' : 'alone'
}

/** Whether a snapshot rests on more than one server's report. A run's own snapshots are taken by one server. */
export const isSnapshotConfirmed = async (
  context: Pick<Context, 'db' | 'state'>,
  snapshot: Pick<Snapshot, 'cluster' | 'name' | 'incarnation' | 'sha256'>,
): Promise<boolean> => {
  if ((await snapshotProvenanceOf(context, snapshot)) !== 'alone') return true
  if (snapshot.name.startsWith(SCHEDULED_PREFIX)) return false
  const keys = await readActionKeysOfRuns(context.db, snapshot.cluster, 'snapshot.take')
  return keys.some((actionKey) => {
    const { name, incarnation } = stepParamsOf({ actionKey }) as StepParams<'snapshot.take'>
    return name === snapshot.name && incarnation === snapshot.incarnation
  })
}
