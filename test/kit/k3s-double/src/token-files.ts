import type { Options } from './config/options.ts'
import { readText } from './files.ts'
import { Fatal } from './log.ts'
import { pause, type World } from './world.ts'

const LIMIT_MS = 240_000

/**
 * Waits for the files named by `token-file` and `agent-token-file`. Like k3s, it waits up to four minutes and
 * logs a line on each poll.
 */
export async function waitForTokenFiles(world: World, options: Options): Promise<void> {
  const end = performance.now() + LIMIT_MS
  for (const file of [options.one('agent-token-file'), options.one('token-file')]) {
    while (file !== undefined && file !== '' && readText(file) === undefined && !world.stopping.aborted) {
      if (performance.now() > end) throw new Fatal('Error: context deadline exceeded')
      world.log('info', `Waiting for file "${file}" to be created\n`)
      await pause(world, world.settings.retryMs)
    }
  }
}
