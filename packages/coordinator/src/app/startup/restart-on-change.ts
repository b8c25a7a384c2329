import type { Context } from '../../fleet/context.ts'
import type { RunningCoordinator } from '../start.ts'
import { mayGoAhead } from '../../fleet/state/activity.ts'

/** The system clock change that triggers a restart. A smaller one isn't noticeable in displayed times. */
const MAX_CLOCK_SKEW_MS = 5_000
const CHECK_INTERVAL_MS = 10_000

type ClockContext = Pick<Context, 'now' | 'wallTime' | 'state'>

/**
 * Whether the system clock was changed since startup and no order or run is in progress that a restart would
 * delay.
 */
const needsNewClock = ({ now, wallTime, state }: ClockContext): boolean =>
  Math.abs(wallTime() - now()) > MAX_CLOCK_SKEW_MS &&
  [...state.orders.values()].every(({ endedAt, state }) => endedAt !== null || state.kind === 'abandoned') &&
  [...state.clusters.keys()].every((name) => mayGoAhead(state, name, 'housekeeping'))

type RestartOptions<R> = {
  readonly begin: () => Promise<R>
  /** Called if a restart fails. */
  readonly failed: (error: unknown) => void
  /** Updates the settings, and resolves with true if this machine has a new address. */
  readonly followAddress?: () => Promise<boolean>
}

/**
 * Runs a coordinator, and restarts it in-process when something that it reads at startup has changed. After a
 * new address that happens at once. After a change of the system clock it waits until it is idle, because
 * only displayed times are wrong. Returns functions to check immediately and to stop.
 */
export const runWithRestarts = async <
  R extends Pick<RunningCoordinator, 'stop'> & { readonly context: ClockContext & Pick<Context, 'log'> },
>({
  begin,
  failed,
  followAddress,
}: RestartOptions<R>): Promise<{
  readonly check: () => Promise<void>
  readonly stop: () => Promise<void>
}> => {
  await followAddress?.()
  let running = await begin()
  let last: Promise<void> = Promise.resolve()
  const restartIfNeeded = async (): Promise<void> => {
    const { context } = running
    if (needsNewClock(context)) {
      const seconds = Math.round((context.wallTime() - context.now()) / 1000)
      context.log.info(
        {},
        `this machine's clock was set by ${String(seconds)} s: restarting with the new time`,
      )
    } else if ((await followAddress?.()) !== true) return
    await running.stop()
    running = await begin()
  }
  const check = (): Promise<void> => (last = last.then(restartIfNeeded))
  const timer = setInterval(() => void check().catch(failed), CHECK_INTERVAL_MS)
  return {
    check,
    stop: async () => {
      clearInterval(timer)
      await last
      await running.stop()
    },
  }
}
