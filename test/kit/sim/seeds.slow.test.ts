import { rmSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { RANDOM_FAULTS } from './run-story.ts'
import { createSimDataDirTemplate } from './site.ts'
import { SEEDS_PER_BATCH, runSeedBatch } from './run-shard.ts'

const fixture = { template: '' }
beforeAll(async () => {
  fixture.template = await createSimDataDirTemplate()
})
afterAll(() => rmSync(fixture.template, { recursive: true, force: true }))

const SEEDS_PER_STORY = [
  ['three', 200],
  ['three-back', 100],
  ['one-replaced', 100],
  ['upgrade', 100],
  ['rotate', 100],
  ['adopt', 100],
  ['five-to-three', 50],
  ['three-to-one', 50],
  ['one-to-three', 100],
  ['sqlite-to-three', 150],
  ['five', 150],
  ['three-and-one', 50],
  ['one', 50],
] as const

describe('random faults', () => {
  const shards = SEEDS_PER_STORY.flatMap(([name, count]) =>
    Array.from({ length: count / SEEDS_PER_BATCH }, (_, part): [string, number] => [
      name,
      part * SEEDS_PER_BATCH,
    ]),
  )
  it.each(shards)(
    'simulated scenario %s violates no invariant under random faults, for the seeds from %i',
    async (name, first) => {
      const options = { template: fixture.template, name, disturb: RANDOM_FAULTS }
      expect(await runSeedBatch(options, first, 'dice')).toEqual([])
    },
  )
})
