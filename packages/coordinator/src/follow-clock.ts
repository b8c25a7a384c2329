import type { Context } from './context.ts'
import type { Running } from './start.ts'

/** Less than this is no harm on any screen. */
const APART_MS = 5_000
const EVERY_MS = 60_000

type Looked = Pick<Context, 'now' | 'wallTime' | 'world'>

/**
 * Whether the machine's clock was set since the start, and nothing is under way that a new start would hold
 * up.
 */
const isDue = ({ now, wallTime, world }: Looked): boolean =>
  Math.abs(wallTime() - now()) > APART_MS &&
  [...world.orders.values()].every(({ endedAt, state }) => endedAt !== null || state.kind === 'abandoned') &&
  [...world.runs.values()].every(({ endedAt, state }) => endedAt !== null || state.kind === 'asking')

/** What there is to follow the clock with: `begin` starts a coordinator. */
type Follow<R> = { readonly begin: () => Promise<R>; readonly failed: (error: unknown) => void }

/**
 * Runs a coordinator, and starts it again within this process once the machine's clock was set, as soon as
 * nothing is under way: ages go by a clock of its own, and the times that people see would stay wrong. Gives
 * how to look now, and how to stop.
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
