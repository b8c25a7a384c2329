// The number of seeds that one slow test runs.
import type { Disturbance } from './run-story.ts'
import { runStory } from './run-story.ts'
import { SIM_STORIES } from './stories.ts'

export const SEEDS_PER_SHARD = 50

type Outcome = { readonly faults: readonly string[]; readonly hasCrashed: boolean }
type ShardOptions = { readonly template: string; readonly name: string; readonly disturb: Disturbance }

export const runNamedStory = async (
  { template, name, disturb }: ShardOptions,
  seed: number,
): Promise<Outcome> => {
  const story = SIM_STORIES[name]
  if (story === undefined) throw new Error(`no story ${name}`)
  return runStory({ template, story, seed, disturb })
}

/**
 * Runs a simulated scenario once for each of a batch of consecutive random seeds. Returns each failure with
 * the command that replays it.
 */
export const runShard = async (
  options: ShardOptions,
  first: number,
  mode: string,
): Promise<readonly string[]> => {
  const failures: string[] = []
  for (let seed = first; seed < first + SEEDS_PER_SHARD; seed += 1) {
    const { faults } = await runNamedStory(options, seed)
    if (faults.length > 0)
      failures.push(`node test/kit/sim/main.ts ${options.name} ${String(seed)} ${mode}: ${faults.join('; ')}`)
  }
  return failures
}
