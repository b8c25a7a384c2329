// Runs `npm run test:integration`: each `*.integration.test.ts`. Lab tests run last, because they need both cores
// and a CPU-starved etcd loses its leader.
import { createMemoryTmpdir } from './test/memory-tmpdir.ts'
import { runCommandStages } from './test/run-lanes.ts'
import { setUpTests } from './test/set-up-tests.ts'

setUpTests('integration')
const isOk = await runCommandStages(
  [
    {
      integration: ['env', `TMPDIR=${createMemoryTmpdir()}`, 'vitest', 'run', '--project=integration'],
      image: [process.execPath, 'test/lab/build-image.ts'],
    },
    { lab: ['vitest', 'run', '--project=integration-lab'] },
  ],
  console.log,
)
process.exitCode = isOk ? 0 : 1
