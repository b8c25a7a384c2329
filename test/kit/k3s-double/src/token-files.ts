import type { K3sOptions } from './config/options.ts'
import { readText } from './files.ts'
import { FatalError } from './log.ts'
import { pause, type FakeK3sContext } from './context.ts'

const LIMIT_MS = 240_000

/**
 * Waits for the files named by `token-file` and `agent-token-file`. Like k3s, it waits up to four minutes and
 * logs a line on each poll.
 */
export async function waitForTokenFiles(context: FakeK3sContext, options: K3sOptions): Promise<void> {
  const end = performance.now() + LIMIT_MS
  for (const file of [options.one('agent-token-file'), options.one('token-file')]) {
    while (file !== undefined && file !== '' && readText(file) === undefined && !context.stopping.aborted) {
      if (performance.now() > end) throw new FatalError('Error: context deadline exceeded')
      context.log('info', `Waiting for file "${file}" to be created\n`)
      await pause(context, context.settings.retryMs)
    }
  }
}
