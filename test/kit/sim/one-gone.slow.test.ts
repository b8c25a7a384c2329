import { rmSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { ONE_GONE } from './run.ts'
import { makeTemplate } from './site.ts'
import { STORIES } from './stories.ts'
import { tellShard } from './tell-shard.ts'

const held = { template: '' }
beforeAll(async () => {
  held.template = await makeTemplate()
})
afterAll(() => rmSync(held.template, { recursive: true, force: true }))

describe('random faults with one permanently lost host', () => {
  it.each(Object.keys(STORIES))('story %s violates no invariant', async (name) => {
    const told = { template: held.template, name, disturb: ONE_GONE }
    expect(await tellShard(told, 0, 'gone')).toEqual([])
  })
})
