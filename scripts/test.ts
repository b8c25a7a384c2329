// Runs `npm test`: the static checks, and each test file that is neither `*.integration.test.ts` nor
// `*.slow.test.ts`.
import { createMemoryTmpdir } from './test/memory-tmpdir.ts'
import { runCommandStages, runLane } from './test/run-lanes.ts'
import { installTestTools } from './test/set-up-tests.ts'

// Only the shell checks need a Debian package, so the others run during the set-up.
const verify = runLane('verify', [process.execPath, 'scripts/verify.ts', '!shell'], console.log)
installTestTools('unit')
const isOk = await runCommandStages(
  [
    {
      verify,
      shell: [process.execPath, 'scripts/verify.ts', 'shell'],
      unit: ['env', `TMPDIR=${createMemoryTmpdir()}`, 'vitest', 'run', '--project=unit'],
    },
  ],
  console.log,
)
process.exitCode = isOk ? 0 : 1
