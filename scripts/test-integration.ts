// Runs `npm run test:integration`: each `*.integration.test.ts`. The lab mostly waits, but a CPU-starved etcd loses
// its leader. So only the simulations run beside it, on half of the cores, and the other files follow it.
import { availableParallelism } from 'node:os'
import { createMemoryTmpdir } from './test/memory-tmpdir.ts'
import { runCommandStages, runLane } from './test/run-lanes.ts'
import { setUpTests } from './test/set-up-tests.ts'

setUpTests('integration')
const vitestInMemory = ['env', `TMPDIR=${createMemoryTmpdir()}`, 'vitest', 'run'] as const
const simulation = runLane(
  'simulation',
  [...vitestInMemory, '--project=integration-simulation', '--maxWorkers=50%'],
  console.log,
)
// These files wait for servers and browsers for almost half of their time.
const workers = `--maxWorkers=${String(availableParallelism() + 2)}`
const isOk = await runCommandStages(
  [
    { image: [process.execPath, 'test/lab/build-image.ts'] },
    { lab: ['vitest', 'run', '--project=integration-lab'] },
    { simulation, integration: [...vitestInMemory, '--project=integration', workers] },
  ],
  console.log,
)
process.exitCode = isOk ? 0 : 1
