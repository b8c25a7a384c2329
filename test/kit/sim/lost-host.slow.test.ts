import { rmSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { RANDOM_FAULTS_WITH_LOST_HOST } from './run-story.ts'
import { createSimDataDirTemplate } from './site.ts'
import { SIM_SCENARIOS } from './stories.ts'
import { runSeedBatch } from './run-shard.ts'

const fixture = { template: '' }
beforeAll(async () => {
  fixture.template = await createSimDataDirTemplate()
})
afterAll(() => rmSync(fixture.template, { recursive: true, force: true }))

describe('random faults with one permanently lost host', () => {
  it.each(Object.keys(SIM_SCENARIOS))(
    'simulated scenario %s violates no invariant under random faults with one host permanently lost',
    async (name) => {
      const options = { template: fixture.template, name, disturb: RANDOM_FAULTS_WITH_LOST_HOST }
      expect(await runSeedBatch(options, 0, 'gone')).toEqual([])
    },
  )
})
