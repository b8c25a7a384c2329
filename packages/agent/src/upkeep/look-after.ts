import type { OwnFactName, ToldFacts } from '@drover/protocol'
import type { HostWriter } from '../host/host.ts'
import type { ReadTool } from '../host/tools.ts'
import type { Upkeep } from './upkeep.ts'

/** Dependencies of a drift watcher. */
export type UpkeepTools = {
  readonly host: HostWriter
  /** True while no order is queued or running. */
  readonly isAtRest: () => boolean
  /** Starts a long-running, read-only program. Returns a function that stops it. */
  readonly follow: (
    tool: ReadTool,
    args: readonly string[],
    on: { readonly onOutput: () => void; readonly onEnd: () => void },
  ) => () => void
  readonly log: (line: string) => void
  /** Schedules another check and returns a function that cancels it. Defaults to a real timer. */
  readonly again?: (look: () => void, ms: number) => () => void
}

/** A running drift watcher: the reader of its fact, and a function that stops it. */
export type LookedAfter = {
  readonly fact: OwnFactName
  readonly read: () => Promise<ToldFacts[OwnFactName]>
  readonly stop: () => void
}

/** The delay before a possibly transient fault is checked again. */
const SECOND_LOOK_MS = 1_000

const byTimer = (look: () => void, ms: number): (() => void) => {
  const timer = setTimeout(look, ms)
  return () => clearTimeout(timer)
}

/**
 * Checks for drift and repairs it whenever the fact is read, and whenever the monitor program reports a
 * change.
 */
export const lookAfter =
  <F extends OwnFactName, Seen, Fault extends string>(upkeep: Upkeep<F, Seen, Fault>) =>
  ({ host, isAtRest, follow, log, again = byTimer }: UpkeepTools): LookedAfter => {
    let repairs = 0
    let suspected = false
    let stopped = false
    let cancel = (): void => undefined
    let unfollow: (() => void) | null = null
    let turn: Promise<unknown> = Promise.resolve()

    const lookNow = (): void => void look().catch(() => undefined)
    const lookAfterMs = (ms: number): void => {
      cancel()
      if (!stopped) cancel = again(lookNow, ms)
    }
    const followWhile = (isKept: boolean): void => {
      if (!isKept) {
        unfollow?.()
        unfollow = null
      } else if (unfollow === null && !stopped && upkeep.follow !== undefined) {
        const { tool, args } = upkeep.follow
        unfollow = follow(tool, args, { onOutput: lookNow, onEnd: () => (unfollow = null) })
        lookAfterMs(0) // The monitor misses changes made between this check and its start.
      }
    }
    const mayMend = async (fault: Fault): Promise<boolean> => {
      const isFirst = !suspected && upkeep.mayPass?.includes(fault) === true
      suspected = isFirst
      if (isFirst) lookAfterMs(SECOND_LOOK_MS)
      const needsRest = !upkeep.besideOrders || upkeep.onlyAtRest?.includes(fault) === true
      if (isFirst || stopped || (needsRest && !isAtRest())) return false
      return !(await upkeep.isForbidden(host))
    }
    /** Resolves with true if something was repaired. */
    const mend = async (seen: Seen): Promise<boolean> => {
      const fault = upkeep.judge(seen)
      if (fault === null) suspected = false
      if (fault === null || !(await mayMend(fault))) return false
      await upkeep.mend(host, fault, seen)
      repairs += 1
      log(upkeep.said[fault])
      return true
    }
    const failed = (error: unknown): void =>
      log(`can't keep up ${upkeep.name}: ${error instanceof Error ? error.message : String(error)}`)
    const once = async (): Promise<Seen> => {
      const seen = await upkeep.look(host)
      followWhile(upkeep.follow?.isKept(seen) === true)
      const isChanged = await mend(seen).catch((error: unknown) => {
        failed(error)
        return true
      })
      return isChanged ? upkeep.look(host) : seen
    }
    /** Checks run one at a time, so that each sees the result of the previous one. */
    const look = (): Promise<Seen> => {
      const next = turn.then(once)
      turn = next.catch(failed)
      return next
    }
    return {
      fact: upkeep.fact,
      read: upkeep.tell(host, { look, repairs: () => repairs }),
      stop: () => {
        stopped = true
        cancel()
        unfollow?.()
      },
    }
  }
