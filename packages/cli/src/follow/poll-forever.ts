import { asProblem } from '../cli-error.ts'
import { Pending, waitFor } from '../client/wait-for.ts'
import type { Io } from '../io.ts'
import { sanitizeLine } from '../sanitize-text.ts'

type Display = {
  readonly intervalMs: number
  readonly update: () => Promise<void>
  /** Is called for each update that fails. */
  readonly onError: (message: string) => void
}

/**
 * Updates a display until Ctrl-C, beginning after one interval. It outlasts any outage of the coordinator or
 * a host, and ends only if the token is refused.
 */
export const pollForever = async (io: Io, { intervalMs, update, onError }: Display): Promise<never> => {
  const poll = async (): Promise<Pending> => {
    await update().catch((error: unknown) => {
      const { code, message } = asProblem(error)
      if (code === 'auth.missing' || code === 'auth.forbidden') throw error
      onError(sanitizeLine(message))
    })
    return new Pending()
  }
  await io.sleep(intervalMs)
  return waitFor<never>(io, { what: 'changes', intervalMs, hasDisplay: true, poll })
}
