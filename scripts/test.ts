// `npm test`. The three lanes run at the same time: labs mostly wait, and the others use the CPU meanwhile.
import { runLanes } from './test/run-lanes.ts'

const isOk = await runLanes(
  {
    verify: [process.execPath, 'scripts/verify.ts'],
    unit: ['vitest', 'run', '--project=!slow*', '--project=!lab'],
    lab: ['vitest', 'run', '--project=lab'],
  },
  console.log,
)
process.exitCode = isOk ? 0 : 1
