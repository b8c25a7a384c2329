import { useStore } from '@drover/test/kit/coordinator/use-store.ts'
import { describe, expect, it } from 'vitest'
import { raiseEpoch, readFence, writeFence } from './settings.ts'

const world = useStore()

describe('epoch and fences', () => {
  it('keep increasing after the database is reopened', async () => {
    expect([await raiseEpoch(world.opened.db), await raiseEpoch(world.opened.db)]).toEqual([1, 2])
    const fence = async (resource: string): Promise<number> => {
      const value = (await readFence(world.opened.db, resource)) + 1
      await writeFence(world.opened.db, { resource, value })
      return value
    }
    expect([await fence('host/a'), await fence('host/a'), await fence('host/b')]).toEqual([1, 2, 1])
    await world.reopen()
    expect([await raiseEpoch(world.opened.db), await fence('host/a')]).toEqual([3, 3])
  })
})
