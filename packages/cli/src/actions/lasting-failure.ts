import { CliError } from '../cli-error.ts'
import type { Io } from '../io.ts'

/** Longer than the coordinator's pause between two attempts. */
const PATIENCE_MS = 120_000

/**
 * Returns a function for a polling loop, which throws once it has been given a failure for two minutes. The
 * coordinator keeps trying, but a command mustn't wait forever.
 */
export const watchFailure = (io: Io, remedy: string): ((failure: string | undefined) => void) => {
  let since: number | undefined
  return (failure) => {
    since = failure === undefined ? undefined : (since ?? io.now())
    if (failure !== undefined && io.now() - (since ?? 0) >= PATIENCE_MS)
      throw new CliError(3, failure, { remedy })
  }
}
