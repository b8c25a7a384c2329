import { createMessage, type HostId } from '@drover/protocol'
import { commit } from '../../fleet/commit.ts'
import type { Context, OrderDeps } from '../../fleet/context.ts'
import {
  type BackupSelectionInput,
  type CachedBackup,
  type HostSnapshot,
  snapshotsToBackUp,
} from '../../core/backups/choose-backups.ts'
import { makeAction } from '../../core/planner/actions/action.ts'
import { filterRequestedSnapshots } from '../../backups/snapshots/provenance.ts'
import {
  backupRetentionOf,
  prunableBackups,
  PRUNE_BACKUPS_TASK,
} from '../../backups/snapshots/prune-backups.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { wakeTask } from '../../fleet/state/tasks.ts'
import { countServersWithSnapshot, reportedSnapshotsOf } from '../../backups/snapshots/reported-snapshots.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { submitOrder } from '../../hosts/orders/submit-order.ts'
import { countFailure, isRetryDue } from '../../core/backups/backoff.ts'
import { uploadAttemptsOf, uploadRefusalsOf } from '../../hosts/orders/snapshot-uploads.ts'

type Deps = OrderDeps & Pick<Context, 'backups' | 'uploads'>

/**
 * Whether a host can be asked to upload a backup. One that has refused uploads is skipped until its backoff
 * ends, so that another server with the same snapshot can be used.
 */
const canUpload = ({ state, now }: Deps, host: HostId): boolean =>
  state.hosts.get(host)?.state === 'active' &&
  state.live.get(host)?.online === true &&
  isRetryDue('refused', uploadRefusalsOf(state).get(host), now())

const inputOf = async (context: Deps, cluster: ClusterRow): Promise<BackupSelectionInput> => {
  const { state } = context
  const retention = backupRetentionOf(context, cluster)
  const held = reportedSnapshotsOf(state, cluster).filter(({ host }) => canUpload(context, host))
  const intact = retention.backups.filter(({ damage }) => damage === undefined)
  const backedUp = new Set(intact.map(({ snapshot }) => snapshot.name))
  const others = held.map(({ snapshot }) => snapshot.name).filter((one) => !backedUp.has(one))
  return {
    ...retention,
    cluster: cluster.name,
    held,
    clockOf: (host) => retention.now + Math.max(0, state.live.get(host)?.clockOffsetMs ?? 0),
    asked: await filterRequestedSnapshots(context, cluster.name, others),
    failed: (one) => uploadAttemptsOf(state).get(keyOf(one))?.failed ?? 0,
  }
}

/** Marks backups as confirmed once a second server has reported the same snapshot. */
const newlyConfirmedBackups = (
  state: FleetState,
  { backups }: BackupSelectionInput,
): readonly CachedBackup[] =>
  backups
    .filter(({ word, snapshot }) => word === 'alone' && countServersWithSnapshot(state, snapshot) > 1)
    .map((backup) => ({ ...backup, word: 'shared' }))

const keyOf = ({ snapshot }: HostSnapshot): string =>
  `${snapshot.cluster} ${snapshot.name} ${snapshot.sha256}`

/**
 * Tells servers to upload a cluster's good snapshots as backups, newest first and one at a time. Uploads
 * change nothing on the host, so they need no approval. Old backups are left to the pruning task, because
 * this runs under the global lock.
 */
export const reconcileBackups = async (context: Deps, cluster: ClusterRow): Promise<void> => {
  const { state } = context
  const input = await inputOf(context, cluster)
  await commit(context, { backups: newlyConfirmedBackups(state, input) })
  if (prunableBackups(context, cluster).length > 0) wakeTask(state, PRUNE_BACKUPS_TASK)
  const missing = snapshotsToBackUp(input)
  pruneUploadAttempts(context, cluster.name, new Set(missing.map(keyOf)))
  const isBusy = state.orders
    .where('cluster', cluster.name)
    .some((order) => order.kind === 'snapshot.copy' && order.endedAt === null)
  if (isBusy) return
  const next = missing.find((one) =>
    isRetryDue('coordinator', uploadAttemptsOf(state).get(keyOf(one)), context.now()),
  )
  if (next === undefined) return
  const { opens: _opens, ...snapshot } = next.snapshot
  const action = makeAction(['snapshot.copy', next.host], { snapshot }, createMessage('why.snapshot.copy'))
  // Count the attempt when it is sent, so that an upload that reports success without a backup arriving also
  // backs off.
  uploadAttemptsOf(state).set(
    keyOf(next),
    countFailure(uploadAttemptsOf(state).get(keyOf(next)), context.now()),
  )
  await submitOrder(context, action, { cluster, by: 'snapshots' })
}

/** Drops the attempt counters of snapshots that are now backed up or no longer available. */
const pruneUploadAttempts = ({ state }: Deps, cluster: string, missing: ReadonlySet<string>): void => {
  for (const key of uploadAttemptsOf(state).keys())
    if (key.startsWith(`${cluster} `) && !missing.has(key)) uploadAttemptsOf(state).delete(key)
}
