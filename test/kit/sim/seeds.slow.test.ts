import { rmSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { BY_DICE } from './run.ts'
import { makeTemplate } from './site.ts'
import { SHARD, tellShard } from './tell-shard.ts'

const held = { template: '' }
beforeAll(async () => {
  held.template = await makeTemplate()
})
afterAll(() => rmSync(held.template, { recursive: true, force: true }))

const SHARES = [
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
  const shards = SHARES.flatMap(([name, count]) =>
    Array.from({ length: count / SHARD }, (_, part): [string, number] => [name, part * SHARD]),
  )
  it.each(shards)('story %s violates no invariant for the batch of seeds starting at %i', async (name, first) => {
    const told = { template: held.template, name, disturb: BY_DICE }
    expect(await tellShard(told, first, 'dice')).toEqual([])
  })
})
