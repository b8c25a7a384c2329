import { setImmediate } from 'node:timers/promises'
import { errorMessageOf } from '@drover/protocol'
import type { Context } from './context.ts'
import { isDbRestoreUnconfirmed, isSuperseded } from './state/recovery.ts'
import type { TaskFailure, TaskStatus } from './state/tasks.ts'
import { supersedeOnNewerBackup } from './leadership/supersede.ts'
import type { PerClusterWork, Task } from './task.ts'
import type { ClusterRow } from '../store/clusters.ts'

const TICK_MS = 1_000
/**
 * Bounds for the retry delay. Each delay equals the time that the task has been failing, so it doubles with
 * each retry.
 */
const BACKOFF = { minMs: 15_000, maxMs: 600_000 } as const

/** A task's work for one cluster, or for the coordinator (cluster: null). */
type Job = {
  readonly cluster: string | null
  readonly isDue: () => boolean
  readonly run: (signal: AbortSignal) => Promise<unknown>
}

const statusOf = ({ state, now }: Context, { name, summary, everyMs, atStart }: Task): TaskStatus => {
  const status = state.tasks.get(name) ?? {
    summary,
    everyMs,
    state: 'idle',
    nextRunAt: now() + (atStart === true ? 0 : everyMs),
    lastRun: null,
    lastError: null,
    failures: new Map(),
  }
  state.tasks.set(name, status)
  return status
}

/** Each cluster is read only when its turn comes, because earlier jobs may have taken long. */
const clustersInTurn = function* (context: Context, rankOf: PerClusterWork['rankOf']): Generator<ClusterRow> {
  const { clusters } = context.state
  if (rankOf === undefined) return yield* clusters.values()
  for (const { name } of [...clusters.values()].toSorted((a, b) => rankOf(context, a) - rankOf(context, b))) {
    const cluster = clusters.get(name)
    if (cluster !== undefined) yield cluster
  }
}

/** Yields a task's jobs: one per cluster, or a single one for the coordinator. */
const jobsOf = function* (context: Context, task: Task): Generator<Job> {
  if ('run' in task) yield { cluster: null, isDue: () => true, run: (signal) => task.run(context, signal) }
  else
    for (const cluster of clustersInTurn(context, task.rankOf))
      yield {
        cluster: cluster.name,
        isDue: () => task.isDue?.(context, cluster) ?? true,
        run: (signal) => task.perCluster(context, cluster, signal),
      }
}

export const nextFailure = (before: TaskFailure | undefined, message: string, now: number): TaskFailure => {
  const since = before?.since ?? now
  const delay = Math.min(BACKOFF.maxMs, Math.max(BACKOFF.minMs, now - since))
  return { message, since, count: (before?.count ?? 0) + 1, retryAt: now + delay }
}

/** A task that mustn't act on an outdated database also stops once another coordinator has taken over. */
const stopsWhenSuperseded = (task: Task): boolean =>
  task.heldWhenSuperseded === true || task.heldAfterRestore === true

/**
 * Whether a task is paused by an unconfirmed database restore or a takeover. It is checked before each job,
 * because a connecting host can reveal either at any time.
 */
const isHeld = ({ state }: Context, task: Task): boolean =>
  (task.heldAfterRestore === true && isDbRestoreUnconfirmed(state)) ||
  (stopsWhenSuperseded(task) && isSuperseded(state))

/** Drops the recorded failures of deleted clusters. A job can still fail after its cluster was deleted. */
const forgetDeletedClusters = ({ state }: Context, { failures }: TaskStatus): void => {
  for (const name of failures.keys()) if (name !== null && !state.clusters.has(name)) failures.delete(name)
}

type RunOptions = { readonly signal?: AbortSignal; readonly retriesOnly?: boolean }
type TaskRun = { readonly task: Task; readonly signal: AbortSignal }

const runJob = async (context: Context, { task, signal }: TaskRun, job: Job): Promise<void> => {
  const status = statusOf(context, task)
  const { cluster } = job
  const before = status.failures.get(cluster)
  try {
    if (job.isDue()) {
      if (before !== undefined && context.now() < before.retryAt) return
      await job.run(signal)
      await setImmediate() // Yield, so that requests are served between clusters.
    }
    status.failures.delete(cluster)
  } catch (error) {
    if (signal.aborted) return
    const message = errorMessageOf(error)
    status.failures.set(cluster, nextFailure(before, message, context.now()))
    status.lastError = { at: context.now(), cluster, message }
    if (message !== before?.message)
      context.log.warn(
        { error, ...(cluster === null ? {} : { cluster }) },
        `background task ${task.name} failed and will be retried: ${message}`,
      )
  }
}

/**
 * Runs a task once for every cluster that isn't in backoff, and records the result. It never throws, so one
 * cluster's failure doesn't stop the others. `retriesOnly` runs only the jobs that have failed.
 */
export const runTask = async (
  context: Context,
  task: Task,
  { signal = new AbortController().signal, retriesOnly = false }: RunOptions = {},
): Promise<void> => {
  const status = statusOf(context, task)
  if (task.heldWhenSuperseded === true) await supersedeOnNewerBackup(context)
  if (isHeld(context, task)) {
    status.state = 'held'
    return
  }
  const at = context.now()
  if (!retriesOnly) status.nextRunAt = at + task.everyMs
  forgetDeletedClusters(context, status)
  status.state = 'running'
  const mayRun = ({ cluster }: Job): boolean =>
    !signal.aborted && !isHeld(context, task) && (!retriesOnly || status.failures.has(cluster))
  for (const job of jobsOf(context, task)) if (mayRun(job)) await runJob(context, { task, signal }, job)
  status.state = 'idle'
  status.lastRun = { at, durationMs: context.now() - at }
}

export type TaskScheduler = {
  /** Starts each task whose interval has passed or whose retry is due, unless it is still running. */
  readonly startDue: () => void
  readonly countRunning: () => number
  /** Resolves once no task is running. */
  readonly stop: () => Promise<void>
}

export const createTaskScheduler = (context: Context, tasks: readonly Task[]): TaskScheduler => {
  const abort = new AbortController()
  const abortIfSuperseded = new AbortController()
  const running = new Map<Task, Promise<unknown>>()
  const startDue = (): void => {
    const now = context.now()
    if (isSuperseded(context.state)) abortIfSuperseded.abort()
    for (const task of tasks.filter((one) => !running.has(one))) {
      const { nextRunAt, failures } = statusOf(context, task)
      const retriesOnly = now < nextRunAt
      if (retriesOnly && [...failures.values()].every(({ retryAt }) => now < retryAt)) continue
      const { signal } = stopsWhenSuperseded(task) ? abortIfSuperseded : abort
      const run = runTask(context, task, { signal, retriesOnly })
      running.set(
        task,
        run.finally(() => running.delete(task)),
      )
    }
  }
  const stop = async (): Promise<void> => {
    abort.abort()
    abortIfSuperseded.abort()
    await Promise.all(running.values())
    for (const task of tasks) if (task.atStop === true) await runTask(context, task)
  }
  return { startDue, countRunning: () => running.size, stop }
}

/** Runs each task at its interval. Returns a stop function, which resolves once no task is running. */
export const startTasks = (context: Context, tasks: readonly Task[]): (() => Promise<void>) => {
  const { startDue, stop } = createTaskScheduler(context, tasks)
  const timer = setInterval(startDue, TICK_MS).unref()
  startDue()
  return () => {
    clearInterval(timer)
    return stop()
  }
}
