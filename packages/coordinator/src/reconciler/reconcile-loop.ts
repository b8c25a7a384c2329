import { AsyncLocalStorage } from 'node:async_hooks'
import { type Round, createMessage } from '@drover/protocol'
import type { Context } from '../context/context.ts'
import type { FleetState } from '../state/fleet-state.ts'
import { reconcileCluster } from './reconcile-cluster.ts'

const MIN_ROUND_INTERVAL_MS = 250
/**
 * Each cluster with an open run or request is reconciled at least this often. The interval is split into
 * slots, so that hundreds of clusters are never due together.
 */
const POLL_INTERVAL_MS = 5_000
const SLOTS_PER_POLL = 20
/** Idle clusters are polled this many times less often, because any change wakes them anyway. */
const IDLE_POLL_FACTOR = 3

/**
 * Reconciles a cluster soon after each wake-up. Passes for one cluster never overlap, and start at most four
 * times a second.
 */
export type ReconcileLoop = {
  readonly wake: (cluster: string | null) => void
  readonly stop: () => Promise<void>
}

/** The reconcile timing of one cluster. `failed` is the error of its last pass, or null if that succeeded. */
type ClusterSchedule = {
  last: number
  timer: NodeJS.Timeout | null
  running: Promise<void> | null
  again: boolean
  failed: string | null
}

/**
 * Creates the reconcile loop. It is level-triggered: events only wake it, and each round reads the current
 * state.
 */
export const createReconcileLoop = (context: () => Context): ReconcileLoop => {
  const schedules = new Map<string, ClusterSchedule>()
  let stopped = false
  // `wake` is called while the global lock is held, so start each pass outside the caller's async context.
  const runOutsideLock = AsyncLocalStorage.snapshot()
  const scheduleOf = (cluster: string): ClusterSchedule => {
    const schedule = schedules.get(cluster) ?? {
      last: 0,
      timer: null,
      running: null,
      again: false,
      failed: null,
    }
    schedules.set(cluster, schedule)
    return schedule
  }
  const run = (cluster: string, schedule: ClusterSchedule): void => {
    schedule.timer = null
    schedule.last = performance.now()
    schedule.running = context()
      .withLock(() => reconcileCluster(context(), cluster))
      .then(
        () => {
          schedule.failed = null
        },
        (error: unknown) => {
          const isNew = schedule.failed !== String(error)
          schedule.failed = String(error)
          context().state.plans.set(cluster, failedRound(cluster, schedule.failed))
          if (isNew) context().log.error({ cluster, error }, 'planning failed; Drover tries again')
        },
      )
      .finally(() => {
        schedule.running = null
        if (schedule.again) wakeOne(cluster)
      })
  }
  const wakeOne = (cluster: string): void => {
    const schedule = scheduleOf(cluster)
    schedule.again = schedule.running !== null
    if (stopped || schedule.timer !== null || schedule.again) return
    schedule.timer = setTimeout(
      () => runOutsideLock(run, cluster, schedule),
      Math.max(0, schedule.last + MIN_ROUND_INTERVAL_MS - performance.now()),
    )
  }
  const wake = (cluster: string | null): void => {
    if (cluster !== null) wakeOne(cluster)
    else for (const name of context().state.clusters.keys()) wakeOne(name)
  }
  let slot = 0
  const tick = setInterval(() => {
    for (const name of clustersDueIn(context().state, slot)) wakeOne(name)
    slot += 1
  }, POLL_INTERVAL_MS / SLOTS_PER_POLL)
  tick.unref()
  return {
    wake,
    stop: async () => {
      stopped = true
      clearInterval(tick)
      for (const schedule of schedules.values()) if (schedule.timer !== null) clearTimeout(schedule.timer)
      await Promise.all([...schedules.values()].map((schedule) => schedule.running ?? Promise.resolve()))
    },
  }
}

/**
 * Builds a planner result that contains only the planning error, so that the status shows it instead of the
 * outdated previous result.
 */
const failedRound = (cluster: string, message: string): Round => ({
  actions: [],
  waits: [],
  findings: [{ level: 'fatal', said: createMessage('finding.no-plan', { cluster, message }), on: [] }],
})

/** Returns the clusters to poll on this timer tick. `slot` counts the ticks since startup. */
const clustersDueIn = ({ clusters, runs, requests }: FleetState, slot: number): readonly string[] => {
  const withRequests = new Set([...requests.values()].map(({ cluster }) => cluster))
  return [...clusters.keys()].filter((name, index) => {
    const isOpen = runs.get(name)?.endedAt === null || withRequests.has(name)
    const period = isOpen ? SLOTS_PER_POLL : SLOTS_PER_POLL * IDLE_POLL_FACTOR
    return index % period === slot % period
  })
}
