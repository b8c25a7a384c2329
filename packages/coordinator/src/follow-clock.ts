import type { Context } from './context.ts'
import type { Running } from './start.ts'

/** A smaller skew doesn't matter in displayed times. */
const APART_MS = 5_000
const EVERY_MS = 60_000

type Looked = Pick<Context, 'now' | 'wallTime' | 'world'>

/**
 * Whether the system clock was changed since startup and no order or run is in progress that a restart would
 * delay.
 */
const isDue = ({ now, wallTime, world }: Looked): boolean =>
  Math.abs(wallTime() - now()) > APART_MS &&
  [...world.orders.values()].every(({ endedAt, state }) => endedAt !== null || state.kind === 'abandoned') &&
  [...world.runs.values()].every(({ endedAt, state }) => endedAt !== null || state.kind === 'asking')

/** `begin` starts a coordinator, and `failed` is called if a restart fails. */
type Follow<R> = { readonly begin: () => Promise<R>; readonly failed: (error: unknown) => void }

/**
 * Runs a coordinator and restarts it in-process, once it is idle, after the system clock was changed. Its
 * monotonic clock is anchored at startup, so displayed times would otherwise stay wrong. Returns functions to
 * check immediately and to stop.
 */
export const followClock = async <
  R extends Pick<Running, 'stop'> & { readonly context: Looked & Pick<Context, 'log'> },
>({
  begin,
  failed,
}: Follow<R>): Promise<{ readonly look: () => Promise<void>; readonly stop: () => Promise<void> }> => {
  let running = await begin()
  let last: Promise<void> = Promise.resolve()
  const renew = async (): Promise<void> => {
    const { context } = running
    if (!isDue(context)) return
    const seconds = Math.round((context.wallTime() - context.now()) / 1000)
    context.log.info(
      {},
      `this machine's clock was set by ${String(seconds)} s: starting again with the new time`,
    )
    await running.stop()
    running = await begin()
  }
  const look = (): Promise<void> => (last = last.then(renew))
  const timer = setInterval(() => void look().catch(failed), EVERY_MS)
  return {
    look,
    stop: async () => {
      clearInterval(timer)
      await last
      await running.stop()
    },
  }
}
