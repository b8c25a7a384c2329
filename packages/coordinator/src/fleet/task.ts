import type { Context } from './context.ts'
import type { ClusterRow } from '../store/clusters.ts'

type GlobalWork = { readonly run: (context: Context, signal: AbortSignal) => Promise<unknown> }

export type PerClusterWork = {
  /** A cheap check. If it is false, the cluster is skipped and its failure and backoff are cleared. */
  readonly isDue?: (context: Context, cluster: ClusterRow) => boolean
  /** Clusters with a lower rank go first. Set it if they compete for something. */
  readonly rankOf?: (context: Context, cluster: ClusterRow) => number
  readonly perCluster: (context: Context, cluster: ClusterRow, signal: AbortSignal) => Promise<unknown>
}

/**
 * A periodic background task of the coordinator. It runs outside the global lock (`context.withLock`), and
 * takes that only to commit. It reports a failure by throwing, and the signal is aborted when the coordinator
 * stops.
 */
export type Task = (GlobalWork | PerClusterWork) & {
  /** Shown in the API and used as a metric label, so it must not change. */
  readonly name: string
  readonly summary: string
  readonly everyMs: number
  /** The first run is at start-up instead of after one period. */
  readonly atStart?: true
  /** It runs once more when the coordinator stops, while hosts are still connected. */
  readonly atStop?: true
  /**
   * Set for a task that acts on the database's contents, so that it doesn't run until a restored database is
   * confirmed.
   */
  readonly heldAfterRestore?: true
  /** Set for a task that writes or deletes backups, which must stop once a newer coordinator has taken over. */
  readonly heldWhenSuperseded?: true
}
