// Replays one simulated scenario and prints its trace: node test/kit/sim/main.ts SCENARIO SEED
// [dice|gone|calm]. `dice` injects random faults, `gone` also loses a host permanently, and `calm` injects
// none.
import { rmSync } from 'node:fs'
import process from 'node:process'
import {
  RANDOM_FAULTS,
  type FaultInjection,
  RANDOM_FAULTS_WITH_LOST_HOST,
  runSimScenario,
} from './run-story.ts'
import { createSimDataDirTemplate } from './site.ts'
import { SIM_SCENARIOS } from './stories.ts'

const DISTURBANCES: Readonly<Record<string, FaultInjection | undefined>> = {
  dice: RANDOM_FAULTS,
  gone: RANDOM_FAULTS_WITH_LOST_HOST,
}

const [name = 'three', seed = '0', mode = 'dice'] = process.argv.slice(2)
const story = SIM_SCENARIOS[name]
if (story === undefined) throw new Error(`stories: ${Object.keys(SIM_SCENARIOS).join(', ')}`)
const template = await createSimDataDirTemplate()
const began = performance.now()
const disturb = DISTURBANCES[mode]
const result = await runSimScenario({
  template,
  story,
  seed: Number(seed),
  ...(disturb === undefined ? {} : { disturb }),
})
rmSync(template, { recursive: true })
process.stdout.write(
  `${result.trace.join('\n')}\nneeded attention: ${JSON.stringify(result.asked, null, 1)}\n${result.faults.length === 0 ? 'no violations' : `VIOLATIONS: ${result.faults.join('; ')}`}\n`,
)
process.stdout.write(
  `${String(result.seconds)} s simulated in ${String(Math.round(performance.now() - began))} ms\n`,
)
process.exitCode = result.faults.length === 0 ? 0 : 1
