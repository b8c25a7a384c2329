// Runs `npm run test:release`: the slow tests that `npm run release` requires. See docs/contributing/release.md.
import { join } from 'node:path'
import { setup as shareLabBuilds } from '../test/lab/run-folder.ts'
import { readCleanCommit } from './release/gate-record.ts'
import { ReleaseError } from './release/release-error.ts'
import { runGate } from './test/run-gate.ts'
import { type LaneResult, runLane } from './test/run-lanes.ts'
import { runOldest } from './test/run-oldest.ts'
import { setUpTests } from './test/set-up-tests.ts'
import { findSlowTestFiles, OLDEST_FILES, RELEASE_GATE } from './test/slow-parts.ts'
import { sortOldestFirst } from './test/slow-passes.ts'

const root = join(import.meta.dirname, '..')

const runFile = (file: string) =>
  runLane(
    file.replace('.slow.test.ts', '').split('/').slice(-2).join('/'),
    ['vitest', 'run', '--project=slow*', '--allowOnly=false', file],
    console.log,
  )

const runEntry = (entry: string): Promise<LaneResult> => {
  if (entry !== OLDEST_FILES) return runFile(entry)
  const others = findSlowTestFiles(['**/*']).filter((file) =>
    RELEASE_GATE.every(({ files }) => !files.includes(file)),
  )
  return runOldest({ oldestFirst: sortOldestFirst(root, others), runFile, print: console.log })
}

const main = async (): Promise<void> => {
  if (process.argv.length > 2)
    throw new ReleaseError(
      'it takes no arguments. To run a part of the slow lane:\n  npm run test:slow -- ha',
    )
  const commit = readCleanCommit(root)
  if (process.getuid?.() !== 0)
    throw new ReleaseError('the lab needs root. Run:\n  sudo -E env "PATH=$PATH" npm run test:release')
  const k3s = setUpTests('guests')
  process.on('exit', shareLabBuilds())
  const began = performance.now()
  const isOk = await runGate(
    { root, commit, k3s },
    { stages: RELEASE_GATE, runFile: runEntry, print: console.log },
  )
  const minutes = ((performance.now() - began) / 60_000).toFixed(0)
  const subject = `Commit ${commit.slice(0, 8)} ${isOk ? 'passed' : 'FAILED'} the release gate on ${k3s}`
  const next = isOk
    ? 'To build the release:\n  npm run release'
    : "To run only the files that haven't passed:\n  npm run test:release"
  console.log(`\n${subject} (${minutes} min). ${next}`)
  process.exitCode = isOk ? 0 : 1
}

try {
  await main()
} catch (error) {
  if (!(error instanceof ReleaseError)) throw error
  console.error(`test:release: ${error.message}`)
  process.exitCode = 1
}
