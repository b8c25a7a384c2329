// A server's part of `workloadFailover`. It runs in the resident process, with or without a coordinator.
// Its modules are loaded on demand, because their schemas would take memory on every other host.
import { errorMessageOf, k3sAddonName, type ReportedFacts } from '@drover/protocol'
import { FAILOVER_MANIFEST, MAX_UNWATCHED_NODES } from '@drover/protocol/failover'
import * as z from 'zod'
import type { HostReader } from '../host/host.ts'
import { withTimeout } from '../host/poll.ts'
import { readFailoverTiming } from '../host/read/failover-timing.ts'
import { readObject } from '../host/read/kube-objects.ts'
import type { createNodeWatcher, NodeWatchTools } from './watch-nodes.ts'

const WATCH_INTERVAL_MS = 2_000
/** A probe ends within its round, and lasts long enough for a second SYN packet. */
export const PROBE_TIMEOUT_MS = 1_800
const SPREAD_INTERVAL_MS = 10_000
/**
 * Each round lists the Leases of all Nodes, so the pause between rounds grows by one interval per this many
 * Nodes.
 */
const NODES_PER_INTERVAL = 100

/**
 * Asks the API whether failover is off. A missing settings file doesn't prove that, because a server also
 * loses the file when it leaves its cluster.
 */
const isTurnedOff = async (host: HostReader): Promise<boolean> => {
  const path = `/api/v1/namespaces/kube-system/configmaps/${k3sAddonName(FAILOVER_MANIFEST)}` as const
  return (await readObject(host, path, z.object({}))) === null
}

/** One round of work. Resolves with the time in ms from the start of this round to the start of the next. */
export type FailoverRound = () => Promise<number>

type FailoverGaps = NonNullable<ReportedFacts['failoverGaps']>
export type RoundTools = NodeWatchTools & { readonly reportGaps: (gaps: Partial<FailoverGaps>) => void }

export const createWatchRound = (tools: RoundTools): FailoverRound => {
  let watch: ReturnType<typeof createNodeWatcher> | null = null
  return async () => {
    const timing = await readFailoverTiming(tools.host)
    if (timing === null) {
      watch = null
      tools.reportGaps({ unwatched: [], singleReplica: [] })
      return SPREAD_INTERVAL_MS
    }
    watch ??= (await import('./watch-nodes.ts')).createNodeWatcher(tools)
    const { nodeCount, unwatched } = await watch(timing)
    tools.reportGaps({ unwatched: unwatched.slice(0, MAX_UNWATCHED_NODES) })
    return WATCH_INTERVAL_MS * Math.max(1, Math.ceil(nodeCount / NODES_PER_INTERVAL))
  }
}

export const createSpreadRound = (tools: RoundTools): FailoverRound => {
  let needsReset = false
  return async () => {
    if ((await readFailoverTiming(tools.host)) !== null) {
      const { spreadComponents } = await import('./spread-components.ts')
      needsReset = true
      tools.reportGaps({ singleReplica: await spreadComponents(tools) })
    } else if (needsReset && (await isTurnedOff(tools.host))) {
      const { resetComponents } = await import('./spread-components.ts')
      needsReset = !(await resetComponents(tools.host))
    }
    return SPREAD_INTERVAL_MS
  }
}

/**
 * Repeats a round until it is stopped. Only the first error in a row is logged, because the API may be down
 * for long.
 */
const repeat = (round: FailoverRound, retryMs: number, { monotonic, log }: NodeWatchTools): (() => void) => {
  let timer: NodeJS.Timeout | undefined
  let isStopped = false
  let isFailing = false
  const run = async (): Promise<void> => {
    const startedAt = monotonic()
    let intervalMs = retryMs
    try {
      intervalMs = await round()
      isFailing = false
    } catch (error) {
      if (!isFailing) log(`workload failover is waiting: ${errorMessageOf(error)}`)
      isFailing = true
    }
    if (!isStopped) timer = setTimeout(() => void run(), Math.max(0, startedAt + intervalMs - monotonic()))
  }
  void run()
  return () => {
    isStopped = true
    clearTimeout(timer)
  }
}

export type WorkloadFailover = {
  /** Returns the fact `failoverGaps`. */
  readonly readGaps: () => Promise<ReportedFacts['failoverGaps']>
  /** Makes the next changes to CoreDNS and Traefik now. It never throws. */
  readonly spreadNow: () => Promise<unknown>
  readonly stop: () => void
}

/** Starts the failover loops. On a host without failover settings, they only poll for the settings file. */
export const startWorkloadFailover = (watchTools: NodeWatchTools): WorkloadFailover => {
  let gaps: FailoverGaps = { unwatched: [], singleReplica: [] }
  const tools: RoundTools = {
    ...watchTools,
    reportGaps: (found) => {
      gaps = { ...gaps, ...found }
    },
  }
  const stopWatching = repeat(createWatchRound(tools), WATCH_INTERVAL_MS, tools)
  const spread = createSpreadRound(tools)
  const stopSpreading = repeat(spread, SPREAD_INTERVAL_MS, tools)
  return {
    readGaps: async () => (gaps.unwatched.length + gaps.singleReplica.length > 0 ? gaps : undefined),
    spreadNow: () => withTimeout('spreading', WATCH_INTERVAL_MS, spread).catch(() => undefined),
    stop: () => {
      stopWatching()
      stopSpreading()
    },
  }
}
