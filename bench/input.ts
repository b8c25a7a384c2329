import { fork } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { readUnitSettings } from '../test/kit/read-unit.ts'
import type { BenchRow } from './row.ts'
import { nextChildMessage } from './sessions/child-process.ts'

/** How long large manifests and specs take to check, and how long they block the event loop. */
export const measureInputValidation = (): Promise<readonly BenchRow[]> => {
  const unit = readUnitSettings('drover-coordinator')
  return nextChildMessage(
    fork(fileURLToPath(new URL('input/main.ts', import.meta.url)), {
      execArgv: [...unit.options],
      env: { ...process.env, ...unit.env },
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
    }),
  )
}
