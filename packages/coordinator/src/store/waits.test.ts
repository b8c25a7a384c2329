import { useTestDatabase } from '@drover/test/kit/coordinator/use-store.ts'
import { describe, expect, it } from 'vitest'
import { transact } from './transact.ts'
import { readWaits, writeWaits } from './waits.ts'

const fixture = useTestDatabase()

describe('waits', () => {
  it('writeWaits replaces the conditions that a cluster is waiting for, and stores their start times', async () => {
    const { db } = fixture.opened
    const write = (...waits: readonly (readonly [string, number])[]): Promise<void> =>
      transact(db, (trx) => writeWaits(trx, { cluster: 'home', since: new Map(waits) }))
    await write(['a', 1], ['b', 2])
    await write(['b', 2])
    expect(await readWaits(db)).toEqual([{ cluster: 'home', key: 'b', since: 2 }])
  })
})
