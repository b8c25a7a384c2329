import { useTestDatabase } from '@drover/test/kit/coordinator/use-store.ts'
import { describe, expect, it } from 'vitest'
import { incrementEpoch, readFence, writeFence } from './settings.ts'

const fixture = useTestDatabase()

describe('epoch and fences', () => {
  it('the startup counter and per-host sequence numbers keep increasing after the database is reopened', async () => {
    expect([await incrementEpoch(fixture.opened.db), await incrementEpoch(fixture.opened.db)]).toEqual([1, 2])
    const fence = async (resource: string): Promise<number> => {
      const value = (await readFence(fixture.opened.db, resource)) + 1
      await writeFence(fixture.opened.db, { resource, value })
      return value
    }
    expect([await fence('host/a'), await fence('host/a'), await fence('host/b')]).toEqual([1, 2, 1])
    await fixture.reopen()
    expect([await incrementEpoch(fixture.opened.db), await fence('host/a')]).toEqual([3, 3])
  })
})
