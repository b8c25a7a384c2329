// Runs `npm run test:online`, which needs the Internet: it checks every pin against its publisher, then runs the
// quick start and the example specs with the official k3s, restic, charts and images. See CONTRIBUTING.md.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { shellLine } from '@drover/protocol'
import { missingLabRequirements } from '../test/lab/requirements.ts'
import { setup as shareLabBuilds } from '../test/lab/run-folder.ts'
import { checkPins } from './online/check-pins.ts'
import { layOutDownloads } from './online/download-folder.ts'
import { createPinReport, type PinReport } from './online/pin-report.ts'
import { runLane } from './test/run-lanes.ts'
import { installTestTools } from './test/set-up-tests.ts'
import { ONLINE_TEST_FILES } from './test/slow-parts.ts'

const PINS_ONLY = '--pins-only'

const refuse = (message: string): never => {
  console.error(`test:online: ${message}`)
  process.exit(2)
}

/** Runs one file at a time, because a starved etcd loses its leader. */
const runTests = async ({ check }: PinReport, variables: readonly string[]): Promise<void> => {
  process.on('exit', shareLabBuilds())
  for (const file of ONLINE_TEST_FILES)
    await check(file, async () => {
      const name = file.replace(/^.*\/|\.slow\.test\.ts$/g, '')
      const vitest = ['vitest', 'run', '--project=slow*', file]
      const { isOk, summary, counts } = await runLane(name, ['env', ...variables, ...vitest], console.log)
      const [passed = 0, , skipped = 0] = counts
      if (!isOk) throw new Error(summary)
      if (passed === 0) throw new Error('every test was skipped; its output says why')
      return `${String(passed)} passed, ${String(skipped)} skipped`
    })
}

const unknown = process.argv.slice(2).find((argument) => argument !== PINS_ONLY)
if (unknown !== undefined) refuse(`there is no option "${unknown}". The only one is ${PINS_ONLY}`)
const isPinsOnly = process.argv.includes(PINS_ONLY)
installTestTools('slow')
const [missing] = isPinsOnly ? [] : missingLabRequirements()
if (missing !== undefined)
  refuse(
    `the lab needs ${missing.what}: ${missing.how}. Without a lab:\n  npm run test:online -- ${PINS_ONLY}`,
  )

const folder = mkdtempSync(join(tmpdir(), 'drover-online-'))
const downloads = layOutDownloads(folder)
const variables = Object.entries(downloads).map(([name, path]) => `${name}=${path}`)
const report = createPinReport(console.log)
const hasK3s = await checkPins(report, downloads)
if (!isPinsOnly && hasK3s) await runTests(report, variables)

console.log(`\n${report.lines().join('\n')}\n`)
if (!isPinsOnly && !hasK3s) console.log("No test has run, because k3s couldn't be downloaded.")
if (report.isOk() && !isPinsOnly) rmSync(folder, { recursive: true })
else console.log(`The downloads stay in ${folder}. To run tests with them:\n  export ${shellLine(variables)}`)
process.exitCode = report.isOk() ? 0 : 1
