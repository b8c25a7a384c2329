import { rmSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { RANDOM_FAULTS, RANDOM_FAULTS_WITH_LOST_HOST } from './run-story.ts'
import { createSimDataDirTemplate } from './site.ts'
import { FIRST_SEEDS, runSeedBatch } from './run-shard.ts'
import { SIM_SCENARIOS } from './stories.ts'

const fixture = { template: '' }
beforeAll(async () => {
  fixture.template = await createSimDataDirTemplate()
})
afterAll(() => rmSync(fixture.template, { recursive: true, force: true }))

describe.each([
  { faults: 'random faults', mode: 'dice', disturb: RANDOM_FAULTS },
  {
    faults: 'random faults and a permanently lost host',
    mode: 'gone',
    disturb: RANDOM_FAULTS_WITH_LOST_HOST,
  },
])('$faults', ({ mode, disturb }) => {
  it.each(FIRST_SEEDS.flatMap((first) => Object.keys(SIM_SCENARIOS).map((name) => [name, first] as const)))(
    'simulated scenario %s violates no invariant, for the seeds from %i',
    async (name, first) => {
      expect(await runSeedBatch({ template: fixture.template, name, disturb }, first, mode)).toEqual([])
    },
  )
})
