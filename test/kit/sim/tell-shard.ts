// The number of seeds that one slow test runs.
import type { Disturbance } from './run.ts'
import { tellStory } from './run.ts'
import { STORIES } from './stories.ts'

export const SHARD = 50

type Ended = { readonly faults: readonly string[]; readonly isSprung: boolean }
type Told = { readonly template: string; readonly name: string; readonly disturb: Disturbance }

export const tellNamed = async ({ template, name, disturb }: Told, seed: number): Promise<Ended> => {
  const story = STORIES[name]
  if (story === undefined) throw new Error(`no story ${name}`)
  return tellStory({ template, story, seed, disturb })
}

/**
 * Runs a story with `SEEDS_PER_SHARD` consecutive seeds. Returns each failure with the command that replays
 * it.
 */
export const tellShard = async (told: Told, first: number, how: string): Promise<readonly string[]> => {
  const wrong: string[] = []
  for (let seed = first; seed < first + SHARD; seed += 1) {
    const { faults } = await tellNamed(told, seed)
    if (faults.length > 0)
      wrong.push(`node test/kit/sim/main.ts ${told.name} ${String(seed)} ${how}: ${faults.join('; ')}`)
  }
  return wrong
}
