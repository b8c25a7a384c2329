import process from 'node:process'
import { readConfig } from '../config.ts'
import { createRealHost } from '../host/real/real-host.ts'
import { readFollowedKeys } from '../resident/followed-coordinator.ts'
import { readNodeKeys } from '../resident/node-keys.ts'
import { attemptOf } from '../runner/journal.ts'
import { runJournaled } from '../runner/run-journaled.ts'
import { PATHS } from './paths.ts'

/**
 * The `run-step ORDER-ID ATTEMPT` command: executes one journaled order on this host. Exits with 0 once the
 * result is in the journal.
 */
export const runStep = async (args: readonly string[]): Promise<number> => {
  const id = attemptOf(`${args[0] ?? ''}-${args[1] ?? ''}.jnl`)
  if (id === null || args.length !== 2) throw new RangeError('usage: run-step ORDER-ID ATTEMPT')
  await runJournaled(id, {
    dir: `${PATHS.state}/journal`,
    host: createRealHost,
    coordinatorKey: async () => {
      const { coordinator: key, pin } = readConfig(PATHS.config)
      return readFollowedKeys(`${PATHS.state}/succession.json`, { key, pin })
    },
    sealKey: async () => readNodeKeys(`${PATHS.state}/keys`).seal.secret,
  })
  // Exit explicitly. A phase that timed out may still be running, and must not keep changing the host after
  // the result was reported.
  process.exit(0)
}
