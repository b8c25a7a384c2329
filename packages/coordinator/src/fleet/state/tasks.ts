import type { Time } from '@drover/protocol'
import type { PolicyTask } from '../../core/run/purpose.ts'

/** Consecutive failures of a background task, for one cluster or for the coordinator. */
export type TaskFailure = {
  readonly message: string
  readonly since: Time
  readonly count: number
  readonly retryAt: Time
}

/** What the task runner knows about one background task. It is not stored, and starts empty. */
export type TaskStatus = {
  readonly summary: string
  readonly everyMs: number
  state: 'idle' | 'running' | 'held'
  nextRunAt: Time
  lastRun: { readonly at: Time; readonly durationMs: number } | null
  /** The task's most recent error. It is kept even after the task succeeds again. */
  lastError: { readonly at: Time; readonly cluster: string | null; readonly message: string } | null
  /** The task's current failures by cluster name. The key is null for a task that doesn't run per cluster. */
  readonly failures: Map<string | null, TaskFailure>
}

type WithTasks = { readonly tasks: ReadonlyMap<string, TaskStatus> }

/** This task's status has the reason why the coordinator isn't backed up. */
export const COORDINATOR_BACKUP_TASK = 'back-up-database'

/** A task's failures aren't reported in `drover status` until they have lasted this long. */
export const MIN_REPORTED_FAILURE_MS = 300_000

/** Returns why an automatic task such as repair currently can't act on a cluster, or undefined if it can. */
export const policyFailure = ({ tasks }: WithTasks, task: PolicyTask, cluster: string): string | undefined =>
  tasks.get(task)?.failures.get(cluster)?.message

/** Runs a task within a second instead of at the end of its period. Clusters in backoff still wait. */
export const wakeTask = ({ tasks }: WithTasks, name: string): void => {
  const status = tasks.get(name)
  if (status !== undefined) status.nextRunAt = 0
}

export const HOST_COPIES_TASK = 'copy-backups-to-hosts'
