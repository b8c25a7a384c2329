// Runs all of the coordinator's background tasks and its reconciler on simulated time.
import { utimesSync } from 'node:fs'
import { setImmediate } from 'node:timers/promises'
import { sql } from 'kysely'
import { createBackgroundTasks } from '../../../packages/coordinator/src/app/tasks.ts'
import {
  type ActiveDrill,
  drillStateOf,
} from '../../../packages/coordinator/src/backups/drills/drill-state.ts'
import { volumesOf, volumeStatesOf } from '../../../packages/coordinator/src/backups/volumes/volume-state.ts'
import { reconcileCluster } from '../../../packages/coordinator/src/clusters/reconciler/reconcile-cluster.ts'
import { COORDINATOR_BACKUP_TASK } from '../../../packages/coordinator/src/fleet/state/tasks.ts'
import { createTaskScheduler } from '../../../packages/coordinator/src/fleet/task-runner.ts'
import type { TestCoordinator } from '../coordinator/coordinator.ts'
import { DAY } from './specs.ts'

/** The reconcile loop polls each cluster at least this often, unless something wakes it. */
const POLL_INTERVAL_MS = 5_000
const MAX_REAL_WAIT_MS = 100_000

export type TaskDriver = {
  /** Runs what is due, until all of it has ended or waits for a host's step. */
  readonly run: () => Promise<void>
  readonly stop: () => Promise<void>
}

export const createTaskDriver = ({ context, clock }: TestCoordinator): TaskDriver => {
  const { state } = context
  const backUpDatabase = async (file: string): Promise<void> => {
    await sql`vacuum into ${file}`.execute(context.db)
    // The next hourly backup goes by this file's age.
    utimesSync(file, clock.wallTime() / 1000, clock.wallTime() / 1000)
  }
  // At its own pace, the coordinator's backup and its copies would take a third of the simulation's time.
  const tasks = createBackgroundTasks(context, backUpDatabase).map((task) =>
    task.name === COORDINATOR_BACKUP_TASK ? { ...task, everyMs: 2 * DAY } : task,
  )
  const scheduler = createTaskScheduler(context, tasks)
  const plannedAt = new Map<string, number>()
  const wake = (name: string | null): unknown => (name === null ? plannedAt.clear() : plannedAt.delete(name))
  Object.assign(context, { wake })

  /** A drill may be waiting for the volumes' work, which is counted by itself. */
  const isDrilling = ([uid, { startedAt }]: readonly [string, ActiveDrill]): boolean =>
    startedAt !== null && volumesOf(state, { uid }).work === null

  /** Drills and volume backups go on after their task has returned. */
  const countWork = (): number =>
    scheduler.countRunning() +
    [...drillStateOf(state).active].filter(isDrilling).length +
    [...volumeStatesOf(state).values()]
      .flatMap(({ work, copies }) => [
        work !== null,
        ...[...copies.values()].map(({ isSyncing }) => isSyncing),
      ])
      .filter(Boolean).length

  const awaitWork = async (): Promise<void> => {
    const deadline = Date.now() + MAX_REAL_WAIT_MS
    do {
      if (Date.now() > deadline) {
        const running = [...state.tasks].filter(([, task]) => task.state === 'running').map(([name]) => name)
        throw new Error(
          `background work neither ends nor waits for a host's step: ${running.join(', ') || 'a drill or a volume backup'}`,
        )
      }
      await setImmediate()
    } while (countWork() > state.orderWatchers.size)
  }

  return {
    run: async () => {
      for (const name of state.clusters.keys()) {
        if (clock.now() - (plannedAt.get(name) ?? 0) < POLL_INTERVAL_MS) continue
        plannedAt.set(name, clock.now())
        await context.withLock(() => reconcileCluster(context, name))
      }
      scheduler.startDue()
      await awaitWork()
    },
    stop: async () => {
      await scheduler.stop()
      await awaitWork()
    },
  }
}
