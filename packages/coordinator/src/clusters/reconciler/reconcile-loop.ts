import { AsyncLocalStorage } from 'node:async_hooks'
import process from 'node:process'
import { createMessage, pacedMs, type Round } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { reconcileCluster } from './reconcile-cluster.ts'
import { recheckIntervalOf } from '../../fleet/state/recheck-interval.ts'
import { isReconnecting } from '../../hosts/sessions/reconnecting.ts'

/** Lets only a few idle clusters wait for the global lock, so that thousands can't delay hosts and runs. */
type IdleQueue = {
  /** Runs the pass now or after those before it. A cluster that is already waiting keeps its place. */
  readonly add: (cluster: string) => void
  readonly remove: (cluster: string) => void
  /** Returns the clusters that have waited for longer than this. */
  readonly waitingFor: (ms: number) => readonly string[]
}

const MAX_RUNNING = 2

/** `run` must not reject. */
const createIdleQueue = (run: (cluster: string) => Promise<void>): IdleQueue => {
  const waiting = new Map<string, number>()
  let running = 0
  const advance = (): void => {
    for (const cluster of waiting.keys()) {
      if (running >= MAX_RUNNING) return
      waiting.delete(cluster)
      running += 1
      void run(cluster).finally(() => {
        running -= 1
        advance()
      })
    }
  }
  return {
    add: (cluster) => {
      if (!waiting.has(cluster)) waiting.set(cluster, performance.now())
      advance()
    },
    remove: (cluster) => void waiting.delete(cluster),
    waitingFor: (ms) => {
      const before = performance.now() - ms
      return [...waiting].filter(([, since]) => since < before).map(([cluster]) => cluster)
    },
  }
}

const MIN_ROUND_INTERVAL_MS = 250
/**
 * Each cluster with an open run or request is reconciled at least this often. The interval is split into
 * slots, so that hundreds of clusters are never due together.
 */
const POLL_INTERVAL_MS = 5_000
const SLOTS_PER_POLL = 20
const TICK_MS = POLL_INTERVAL_MS / SLOTS_PER_POLL
/** Idle clusters are polled less often, and even less in a large fleet, because any change wakes them anyway. */
const MIN_IDLE_POLL_INTERVAL_MS = 15_000
/** A cluster no longer counts as matching its spec once its next pass is this late. */
const MAX_QUEUED_MS = 5_000

/**
 * Reconciles a cluster soon after each wake-up. Passes for one cluster never overlap, and start at most four
 * times a second, or less often where they are slow.
 */
export type ReconcileLoop = {
  readonly wake: (cluster: string | null) => void
  readonly stop: () => Promise<void>
}

/** The reconcile timing of one cluster. `failed` is the error of its last pass, or null if that succeeded. */
type ClusterSchedule = {
  /** When the next pass may start. */
  nextAt: number
  timer: NodeJS.Timeout | null
  running: Promise<void> | null
  again: boolean
  failed: string | null
}

const NEW_SCHEDULE: Readonly<ClusterSchedule> = {
  nextAt: 0,
  timer: null,
  running: null,
  again: false,
  failed: null,
}

const runPass = async (context: Context, cluster: string, schedule: ClusterSchedule): Promise<void> => {
  schedule.nextAt = performance.now() + MIN_ROUND_INTERVAL_MS
  try {
    await context.withLock(() => {
      // Pace by CPU time, because waiting for the network or the disk takes no resources from k3s.
      const startedAt = performance.now()
      const before = process.cpuUsage()
      return reconcileCluster(context, cluster).finally(() => {
        const { user, system } = process.cpuUsage(before)
        schedule.nextAt = Math.max(schedule.nextAt, startedAt + pacedMs(0, (user + system) / 1000))
      })
    })
    schedule.failed = null
  } catch (error) {
    const isNew = schedule.failed !== String(error)
    schedule.failed = String(error)
    context.state.plans.set(cluster, failedRound(cluster, schedule.failed))
    if (isNew) context.log.error({ cluster, error }, 'planning failed; Drover tries again')
  }
}

/**
 * Drops a result that found nothing, because it may be out of date. The status then shows the cluster as
 * unchecked.
 */
const forgetCleanRound = ({ plans }: FleetState, cluster: string): void => {
  const round = plans.get(cluster)
  if (round?.actions.length === 0 && round.findings.every(({ level }) => level === 'note'))
    plans.delete(cluster)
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
  const scheduleOf = (cluster: string): ClusterSchedule =>
    schedules.getOrInsertComputed(cluster, () => ({ ...NEW_SCHEDULE }))
  const run = async (cluster: string): Promise<void> => {
    if (stopped) return
    const schedule = scheduleOf(cluster)
    // This pass also serves a wake-up that came while the cluster was queued.
    clearTimeout(schedule.timer ?? undefined)
    schedule.timer = null
    schedule.running = runPass(context(), cluster, schedule).finally(() => {
      schedule.running = null
      if (schedule.again) wakeOne(cluster)
    })
    await schedule.running
  }
  const idle = createIdleQueue(run)
  const start = (cluster: string): void => {
    scheduleOf(cluster).timer = null
    if (busyClustersOf(context().state)(cluster)) {
      idle.remove(cluster)
      void run(cluster)
    }
    // Planning after each reconnect would slow down the other hosts. The last host to return wakes the
    // cluster.
    else if (!isReconnecting(context(), cluster)) idle.add(cluster)
  }
  const wakeOne = (cluster: string): void => {
    const schedule = scheduleOf(cluster)
    schedule.again = schedule.running !== null
    if (stopped || schedule.timer !== null || schedule.again) return
    schedule.timer = setTimeout(
      () => runOutsideLock(start, cluster),
      Math.max(0, schedule.nextAt - performance.now()),
    )
  }
  const wake = (cluster: string | null): void => {
    if (cluster !== null) wakeOne(cluster)
    else for (const name of context().state.clusters.keys()) wakeOne(name)
  }
  let slot = 0
  const tick = setInterval(() => {
    const { state } = context()
    for (const name of clustersDueIn(state, slot)) wakeOne(name)
    for (const name of idle.waitingFor(MAX_QUEUED_MS)) forgetCleanRound(state, name)
    slot += 1
  }, TICK_MS)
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

/** Returns a test for whether a cluster has an open run or request. */
const busyClustersOf = ({ runs, requests }: FleetState): ((cluster: string) => boolean) => {
  const withRequests = new Set([...requests.values()].map(({ cluster }) => cluster))
  return (cluster) => runs.get(cluster)?.endedAt === null || withRequests.has(cluster)
}

/** Returns the clusters to poll on this timer tick. `slot` counts the ticks since startup. */
const clustersDueIn = (state: FleetState, slot: number): readonly string[] => {
  const isBusy = busyClustersOf(state)
  const idleSlots = Math.max(MIN_IDLE_POLL_INTERVAL_MS, recheckIntervalOf(state)) / TICK_MS
  return [...state.clusters.keys()].filter(
    (name, index) =>
      index % idleSlots === slot % idleSlots ||
      (index % SLOTS_PER_POLL === slot % SLOTS_PER_POLL && isBusy(name)),
  )
}
