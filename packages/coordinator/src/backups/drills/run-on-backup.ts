import type { Action } from '@drover/protocol'
import type { OrderState } from '../../core/run/order.ts'
import type { Context } from '../../fleet/context.ts'
import { mayGoAhead } from '../../fleet/state/activity.ts'
import { awaitOrder } from '../../hosts/orders/await-order.ts'
import { drillTokensOf } from '../../hosts/orders/secrets/drill-tokens.ts'
import { submitUnlessOpen } from '../../hosts/orders/submit-order.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { servedArchivesOf } from './drill-state.ts'
import type { OpenedBackup } from './open-backup.ts'

type Job = {
  readonly cluster: ClusterRow
  readonly backup: OpenedBackup
  readonly by: string
  readonly signal: AbortSignal
  /** The step runs only while the activity table allows this. */
  readonly work: Parameters<typeof mayGoAhead>[2]
  readonly onOrder: (id: string) => void
}

/**
 * Sends a step that starts k3s on a backup, and lets it download that backup until it ends. Returns null if a
 * run is in the way.
 */
export const runOnBackup = async (context: Context, action: Action, job: Job): Promise<OrderState | null> => {
  const { cluster, backup, by, signal } = job
  const { state } = context
  drillTokensOf(state).set(action.key, backup.token)
  servedArchivesOf(state).set(action.key, backup.archive)
  try {
    const order = await context.withLock(async () => {
      const current = state.clusters.get(cluster.name)
      if (signal.aborted || current?.uid !== cluster.uid || !mayGoAhead(state, cluster.name, job.work))
        return null
      const id = await submitUnlessOpen(context, action, { cluster: current, by })
      job.onOrder(id)
      return id
    })
    return order === null ? null : await awaitOrder(context, order, signal)
  } finally {
    drillTokensOf(state).delete(action.key)
    servedArchivesOf(state).delete(action.key)
  }
}
