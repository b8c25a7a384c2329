import { errorMessageOf, type SelfReportedFactName, type ReportedFacts } from '@drover/protocol'
import type { HostWriter } from '../host/host.ts'
import type { ReadOnlyTool } from '../host/tools.ts'
import type { DriftRepair } from './drift-repair.ts'

export type DriftWatchOptions = {
  readonly host: HostWriter
  /** True while no step is queued or running on this host. */
  readonly isAtRest: () => boolean
  /** Starts a long-running, read-only program. Returns a function that stops it. */
  readonly monitor: (
    tool: ReadOnlyTool,
    args: readonly string[],
    on: { readonly onOutput: () => void; readonly onEnd: () => void },
  ) => () => void
  readonly log: (line: string) => void
  /** Schedules another check and returns a function that cancels it. Defaults to a real timer. */
  readonly schedule?: (check: () => void, ms: number) => () => void
}

/** A running drift watcher. `read` repairs any drift and returns the host fact named by `fact`. */
export type DriftWatcher = {
  readonly fact: SelfReportedFactName
  readonly read: () => Promise<ReportedFacts[SelfReportedFactName]>
  readonly stop: () => void
}

/** The delay before a possibly transient fault is checked again. */
const RECHECK_DELAY_MS = 1_000

const scheduleWithTimer = (check: () => void, ms: number): (() => void) => {
  const timer = setTimeout(check, ms)
  return () => clearTimeout(timer)
}

/**
 * Checks for drift and repairs it whenever the fact is read, and whenever the monitor program reports a
 * change.
 */
export const watchDrift =
  <F extends SelfReportedFactName, Observation, Fault extends string>(
    definition: DriftRepair<F, Observation, Fault>,
  ) =>
  ({ host, isAtRest, monitor, log, schedule = scheduleWithTimer }: DriftWatchOptions): DriftWatcher => {
    let repairs = 0
    let suspected = false
    let stopped = false
    let cancel = (): void => undefined
    let unfollow: (() => void) | null = null
    let queue: Promise<unknown> = Promise.resolve()

    const checkNow = (): void => void check().catch(() => undefined)
    const scheduleCheck = (ms: number): void => {
      cancel()
      if (!stopped) cancel = schedule(checkNow, ms)
    }
    const setMonitoring = (isManaged: boolean): void => {
      if (!isManaged) {
        unfollow?.()
        unfollow = null
      } else if (unfollow === null && !stopped && definition.monitor !== undefined) {
        const { tool, args } = definition.monitor
        unfollow = monitor(tool, args, { onOutput: checkNow, onEnd: () => (unfollow = null) })
        scheduleCheck(0) // Check again, because the monitor program misses changes made before it has started.
      }
    }
    const mayRepair = async (fault: Fault): Promise<boolean> => {
      const isFirst = !suspected && definition.transientFaults?.includes(fault) === true
      suspected = isFirst
      if (isFirst) scheduleCheck(RECHECK_DELAY_MS)
      const needsIdle = !definition.repairsDuringOrders || definition.onlyWhenIdle?.includes(fault) === true
      if (isFirst || stopped || (needsIdle && !isAtRest())) return false
      return !(await definition.isForbidden(host))
    }
    /** Resolves with true if something was repaired. */
    const repairIfNeeded = async (observed: Observation): Promise<boolean> => {
      const fault = definition.detect(observed)
      if (fault === null) suspected = false
      if (fault === null || !(await mayRepair(fault))) return false
      await definition.repair(host, fault, observed)
      repairs += 1
      log(definition.logMessages[fault])
      return true
    }
    const failed = (error: unknown): void =>
      log(`drift repair failed for ${definition.name}: ${errorMessageOf(error)}`)
    const checkOnce = async (): Promise<Observation> => {
      const observed = await definition.observe(host)
      setMonitoring(definition.monitor?.isManaged(observed) === true)
      const isChanged = await repairIfNeeded(observed).catch((error: unknown) => {
        failed(error)
        return true
      })
      return isChanged ? definition.observe(host) : observed
    }
    /** Checks run one at a time, so that each sees the result of the previous one. */
    const check = (): Promise<Observation> => {
      const next = queue.then(checkOnce)
      queue = next.catch(failed)
      return next
    }
    return {
      fact: definition.fact,
      read: definition.createFactReader(host, { observe: check, repairs: () => repairs }),
      stop: () => {
        stopped = true
        cancel()
        unfollow?.()
      },
    }
  }
