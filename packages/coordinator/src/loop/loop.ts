import { AsyncLocalStorage } from 'node:async_hooks'
import { type Plan, say } from '@drover/protocol'
import type { Context } from '../context.ts'
import type { World } from '../world/world.ts'
import { reconcile } from './reconcile.ts'

const PACE = 250
/**
 * Each cluster with an open run or request is reconciled at least this often. The interval is split into
 * slots, so that hundreds of clusters are never due together.
 */
const TICK = 5_000
const PARTS = 20
/** Idle clusters are polled this many times less often, because any change wakes them anyway. */
const QUIET = 3

/**
 * Reconciles a cluster soon after each wake-up, one round at a time and at most four times a second per
 * cluster.
 */
export type Loop = { readonly wake: (cluster: string | null) => void; readonly stop: () => Promise<void> }

/** `failed` is the error of the last round, or null if it succeeded. */
type Pace = {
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
export const createLoop = (context: () => Context): Loop => {
  const paces = new Map<string, Pace>()
  let stopped = false
  // Wake-ups happen while the lock is held, so the round must start outside that async context.
  const outside = AsyncLocalStorage.snapshot()
  const paceOf = (cluster: string): Pace => {
    const pace = paces.get(cluster) ?? { last: 0, timer: null, running: null, again: false, failed: null }
    paces.set(cluster, pace)
    return pace
  }
  const run = (cluster: string, pace: Pace): void => {
    pace.timer = null
    pace.last = performance.now()
    pace.running = context()
      .turn(() => reconcile(context(), cluster))
      .then(
        () => {
          pace.failed = null
        },
        (error: unknown) => {
          const isNew = pace.failed !== String(error)
          pace.failed = String(error)
          context().world.plans.set(cluster, failedPlan(cluster, pace.failed))
          if (isNew) context().log.error({ cluster, error }, 'planning failed; Drover tries again')
        },
      )
      .finally(() => {
        pace.running = null
        if (pace.again) wakeOne(cluster)
      })
  }
  const wakeOne = (cluster: string): void => {
    const pace = paceOf(cluster)
    pace.again = pace.running !== null
    if (stopped || pace.timer !== null || pace.again) return
    pace.timer = setTimeout(
      () => outside(run, cluster, pace),
      Math.max(0, pace.last + PACE - performance.now()),
    )
  }
  const wake = (cluster: string | null): void => {
    if (cluster !== null) wakeOne(cluster)
    else for (const name of context().world.clusters.keys()) wakeOne(name)
  }
  let part = 0
  const tick = setInterval(() => {
    for (const name of dueIn(context().world, part)) wakeOne(name)
    part += 1
  }, TICK / PARTS)
  tick.unref()
  return {
    wake,
    stop: async () => {
      stopped = true
      clearInterval(tick)
      for (const pace of paces.values()) if (pace.timer !== null) clearTimeout(pace.timer)
      await Promise.all([...paces.values()].map((pace) => pace.running ?? Promise.resolve()))
    },
  }
}

/** The round that the status shows when planning fails, in place of outdated waits. */
const failedPlan = (cluster: string, message: string): Plan => ({
  actions: [],
  waits: [],
  findings: [{ level: 'fatal', said: say('finding.no-plan', { cluster, message }), on: [] }],
})

/** Returns the clusters that are due in the given slot, counted from startup. */
const dueIn = ({ clusters, runs, requests }: World, part: number): readonly string[] => {
  const asked = new Set([...requests.values()].map(({ cluster }) => cluster))
  return [...clusters.keys()].filter((name, place) => {
    const isOpen = runs.get(name)?.endedAt === null || asked.has(name)
    const parts = isOpen ? PARTS : PARTS * QUIET
    return place % parts === part % parts
  })
}
