import process from 'node:process'
import { readAgentConfig } from '../config.ts'
import { createRealHost } from '../host/real/real-host.ts'
import { readCoordinatorKeys } from '../resident/state/coordinator-identity.ts'
import { readNodeKeys } from '../resident/state/node-keys.ts'
import { parseJournalName } from '../runner/journal.ts'
import { runJournaledOrder } from '../runner/run-journaled.ts'
import { AGENT_PATHS } from './paths.ts'

/**
 * The `run-step ORDER-ID ATTEMPT` command: executes one step that is stored in this host's journal. Exits
 * with 0 once the result is written to the journal.
 */
export const runStepCommand = async (args: readonly string[]): Promise<number> => {
  const id = parseJournalName(`${args[0] ?? ''}-${args[1] ?? ''}.jnl`)
  if (id === null || args.length !== 2) throw new RangeError('usage: run-step ORDER-ID ATTEMPT')
  await runJournaledOrder(id, {
    dir: `${AGENT_PATHS.state}/journal`,
    host: createRealHost,
    coordinatorKey: async () => {
      const { coordinator: key, pin } = readAgentConfig(AGENT_PATHS.config)
      return readCoordinatorKeys(`${AGENT_PATHS.state}/succession.json`, { key, pin })
    },
    sealKey: async () => readNodeKeys(`${AGENT_PATHS.state}/keys`).seal.secret,
  })
  // Exit explicitly. A phase that timed out may still be running, and must not keep changing the host after
  // the result was reported.
  process.exit(0)
}
