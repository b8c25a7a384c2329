// Runs `npm test`. Lab tests run last, because they need both cores and a CPU-starved etcd loses its leader.
import { createMemoryTmpdir } from './test/memory-tmpdir.ts'
import { runCommandStages, runLane } from './test/run-lanes.ts'
import { setUpTests } from './test/set-up-tests.ts'

// Only the shell checks need a Debian package, so the others run during the set-up.
const verify = runLane('verify', [process.execPath, 'scripts/verify.ts', '!shell'], console.log)
setUpTests('quick')
const isOk = await runCommandStages(
  [
    {
      verify,
      shell: [process.execPath, 'scripts/verify.ts', 'shell'],
      unit: ['env', `TMPDIR=${createMemoryTmpdir()}`, 'vitest', 'run', '--project=unit'],
      image: [process.execPath, 'test/lab/build-image.ts'],
    },
    { lab: ['vitest', 'run', '--project=lab'] },
  ],
  console.log,
)
process.exitCode = isOk ? 0 : 1
