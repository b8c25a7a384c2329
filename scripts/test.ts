// Runs `npm test`. Lab tests run last, because they need both cores and a CPU-starved etcd loses its leader.
import { runCommandStages } from './test/run-lanes.ts'
import { setUpTests } from './test/set-up-tests.ts'

setUpTests({ withGuests: false })
const isOk = await runCommandStages(
  [
    {
      verify: [process.execPath, 'scripts/verify.ts'],
      unit: ['vitest', 'run', '--project=!slow*', '--project=!lab'],
      image: [process.execPath, 'test/lab/build-image.ts'],
    },
    { lab: ['vitest', 'run', '--project=lab'] },
  ],
  console.log,
)
process.exitCode = isOk ? 0 : 1
