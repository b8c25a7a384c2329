import { fork } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { readUnit } from './read-unit.ts'
import type { Row } from './row.ts'
import { heard } from './sessions/parts.ts'

/** How long large manifests and specs take to check, and how long they block the event loop. */
export const measureInput = (): Promise<readonly Row[]> => {
  const unit = readUnit('drover-coordinator')
  return heard(
    fork(fileURLToPath(new URL('input/main.ts', import.meta.url)), {
      execArgv: [...unit.options],
      env: { ...process.env, ...unit.env },
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
    }),
  )
}
