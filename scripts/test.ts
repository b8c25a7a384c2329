// `npm test`. The labs come after the rest: they use both cores by themselves, and an etcd that is short of CPU
// loses its leader.
import { runLanes } from './test/run-lanes.ts'

const isOk = await runLanes(
  [
    {
      verify: [process.execPath, 'scripts/verify.ts'],
      unit: ['vitest', 'run', '--project=!slow*', '--project=!lab'],
    },
    { lab: ['vitest', 'run', '--project=lab'] },
  ],
  console.log,
)
process.exitCode = isOk ? 0 : 1
