import { rmSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { RANDOM_FAULTS_WITH_LOST_HOST } from './run-story.ts'
import { createSimTemplate } from './site.ts'
import { SIM_STORIES } from './stories.ts'
import { runShard } from './run-shard.ts'

const fixture = { template: '' }
beforeAll(async () => {
  fixture.template = await createSimTemplate()
})
afterAll(() => rmSync(fixture.template, { recursive: true, force: true }))

describe('random faults with one permanently lost host', () => {
  it.each(Object.keys(SIM_STORIES))('simulated scenario %s violates no invariant under random faults with one host permanently lost', async (name) => {
    const options = { template: fixture.template, name, disturb: RANDOM_FAULTS_WITH_LOST_HOST }
    expect(await runShard(options, 0, 'gone')).toEqual([])
  })
})
