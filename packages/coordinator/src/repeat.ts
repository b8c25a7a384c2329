import type { Context } from './context.ts'

/** `failure` is logged where the work throws; `atOnce`: it is also done now. */
type Schedule = { readonly everyMs: number; readonly failure: string; readonly atOnce?: boolean }

/**
 * Does some work again and again; a turn that comes while it is still under way is left out. Returns how to
 * stop: that aborts the signal, and resolves when the work is over.
 */
export const repeat = (
  { log }: Pick<Context, 'log'>,
  { everyMs, failure, atOnce = false }: Schedule,
  work: (signal: AbortSignal) => Promise<unknown>,
): (() => Promise<void>) => {
  const end = new AbortController()
  let under: Promise<unknown> | null = null
  const next = (): void => {
    under ??= work(end.signal)
      .catch((error: unknown) => log.error({ error }, `${failure}; Drover tries again`))
      .finally(() => (under = null))
  }
  const timer = setInterval(next, everyMs).unref()
  if (atOnce) next()
  return async () => {
    clearInterval(timer)
    end.abort()
    await under
  }
}
