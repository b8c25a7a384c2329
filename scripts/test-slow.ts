// Runs `npm run test:slow`, or selected parts of it: `npm run test:slow -- ha backup`. Lab tests mostly wait,
// so they run in parallel with the CPU-bound tests. Guests run last, and alone.
import { setUpTests } from './test/set-up-tests.ts'
import { type ParallelCommands, runCommandStages } from './test/run-lanes.ts'
import { GUEST_TEST_FILES, SLOW_TEST_GROUPS, findSlowTestFiles } from './test/slow-parts.ts'

const names = Object.keys(SLOW_TEST_GROUPS)
const requested = process.argv.slice(2)
const unknown = requested.find((name) => !names.includes(name))
if (unknown !== undefined) {
  console.error(`test:slow: there is no part "${unknown}". Choose from: ${names.join(', ')}`)
  process.exit(2)
}

const files = findSlowTestFiles(
  (requested.length > 0 ? requested : names).flatMap((name) => SLOW_TEST_GROUPS[name] ?? []),
)
const laneOf = (file: string) => {
  if (GUEST_TEST_FILES.includes(file)) return 'guests'
  return file.startsWith('test/lab/') ? 'lab' : 'local'
}
const { guests, ...others }: ParallelCommands = Object.fromEntries(
  Object.entries(Object.groupBy(files, laneOf)).map(([lane, paths]) => [
    lane,
    ['vitest', 'run', '--project=slow*', ...paths] as const,
  ]),
)
setUpTests(guests === undefined ? 'slow' : 'guests')
const stages = guests === undefined ? [others] : [others, { guests }]
process.exitCode = (await runCommandStages(stages, console.log)) ? 0 : 1
