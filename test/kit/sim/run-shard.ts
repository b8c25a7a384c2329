import { type FaultInjection, runSimScenario, type SimScenarioResult } from './run-story.ts'
import { SIM_SCENARIOS } from './stories.ts'

/** The number of seeds that one slow test runs. */
const SEEDS_PER_BATCH = 20

/** The first seed of each batch. `DROVER_SIM_BATCHES` asks for more than one batch per scenario. */
export const FIRST_SEEDS = Array.from(
  { length: Number(process.env['DROVER_SIM_BATCHES'] ?? 1) },
  (_, batch) => batch * SEEDS_PER_BATCH,
)

type ShardOptions = { readonly template: string; readonly name: string; readonly disturb: FaultInjection }

export const runSimScenarioByName = async (
  { template, name, disturb }: ShardOptions,
  seed: number,
): Promise<SimScenarioResult> => {
  const story = SIM_SCENARIOS[name]
  if (story === undefined) throw new Error(`no story ${name}`)
  return runSimScenario({ template, story, seed, disturb })
}

/**
 * Runs a simulated scenario once for each of a batch of consecutive random seeds. Returns each failure with
 * the command that replays it.
 */
export const runSeedBatch = async (
  options: ShardOptions,
  first: number,
  mode: string,
): Promise<readonly string[]> => {
  const failures: string[] = []
  for (let seed = first; seed < first + SEEDS_PER_BATCH; seed += 1) {
    const { faults } = await runSimScenarioByName(options, seed)
    if (faults.length > 0)
      failures.push(`node test/kit/sim/main.ts ${options.name} ${String(seed)} ${mode}: ${faults.join('; ')}`)
  }
  return failures
}
