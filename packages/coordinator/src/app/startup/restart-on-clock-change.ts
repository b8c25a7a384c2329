import type { Context } from '../../fleet/context.ts'
import type { RunningCoordinator } from '../start.ts'

/** The system clock change that triggers a restart. A smaller one isn't noticeable in displayed times. */
const MAX_CLOCK_SKEW_MS = 5_000
const CHECK_INTERVAL_MS = 60_000

type ClockContext = Pick<Context, 'now' | 'wallTime' | 'state'>

/**
 * Whether the system clock was changed since startup and no order or run is in progress that a restart would
 * delay.
 */
const shouldRestart = ({ now, wallTime, state }: ClockContext): boolean =>
  Math.abs(wallTime() - now()) > MAX_CLOCK_SKEW_MS &&
  [...state.orders.values()].every(({ endedAt, state }) => endedAt !== null || state.kind === 'abandoned') &&
  [...state.runs.values()].every(({ endedAt, state }) => endedAt !== null || state.kind === 'asking')

/** `begin` starts a coordinator, and `failed` is called if a restart fails. */
type RestartOptions<R> = { readonly begin: () => Promise<R>; readonly failed: (error: unknown) => void }

/**
 * Runs a coordinator and restarts it in-process, once it is idle, after the system clock was changed. Its
 * monotonic clock is anchored at startup, so displayed times would otherwise stay wrong. Returns functions to
 * check immediately and to stop.
 */
export const runWithClockChangeRestart = async <
  R extends Pick<RunningCoordinator, 'stop'> & { readonly context: ClockContext & Pick<Context, 'log'> },
>({
  begin,
  failed,
}: RestartOptions<R>): Promise<{
  readonly look: () => Promise<void>
  readonly stop: () => Promise<void>
}> => {
  let running = await begin()
  let last: Promise<void> = Promise.resolve()
  const restartIfNeeded = async (): Promise<void> => {
    const { context } = running
    if (!shouldRestart(context)) return
    const seconds = Math.round((context.wallTime() - context.now()) / 1000)
    context.log.info({}, `this machine's clock was set by ${String(seconds)} s: restarting with the new time`)
    await running.stop()
    running = await begin()
  }
  const check = (): Promise<void> => (last = last.then(restartIfNeeded))
  const timer = setInterval(() => void check().catch(failed), CHECK_INTERVAL_MS)
  return {
    look: check,
    stop: async () => {
      clearInterval(timer)
      await last
      await running.stop()
    },
  }
}
