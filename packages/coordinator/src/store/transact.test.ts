import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { useTestDatabase } from '@drover/test/kit/coordinator/use-store.ts'
import { describe, expect, it } from 'vitest'
import type { Db } from './db.ts'
import { readSetting, writeSetting } from './settings.ts'
import { transact } from './transact.ts'

const fixture = useTestDatabase()
const read = (path: string): string => readFileSync(path, 'latin1')

describe('transact', () => {
  it('rolls back all writes when the work throws', async () => {
    const { db } = fixture.opened
    await expect(
      transact(db, async (trx) => {
        await writeSetting(trx, { key: 'epoch', value: 1 })
        throw new Error('no')
      }),
    ).rejects.toThrow('no')
    expect(await readSetting(db, 'epoch')).toBeNull()
  })

  it('a failed statement fails the rest of its transaction and the commit, even if its error is caught', async () => {
    const { db } = fixture.opened
    const insertFence = (trx: Db) => trx.insertInto('fence').values({ resource: 'a', value: 1 }).execute()
    const ignoring = transact(db, async (trx) => {
      await insertFence(trx)
      await expect(insertFence(trx)).rejects.toThrow(/unique constraint/i)
      await expect(writeSetting(trx, { key: 'epoch', value: 1 })).rejects.toThrow(/unique constraint/i)
    })
    await expect(ignoring).rejects.toThrow(/^(?:UNIQUE constraint|duplicate key)/)
    expect(await db.selectFrom('fence').selectAll().execute()).toEqual([])
    await insertFence(db)
    await expect(insertFence(db)).rejects.toThrow(/unique constraint/i)
    expect(await db.selectFrom('fence').selectAll().execute()).toEqual([{ resource: 'a', value: 1 }])
  })

  it('rejects a query that bypasses its transaction and would deadlock', async () => {
    const { db } = fixture.opened
    const bypassing = transact(db, async (trx) => {
      await writeSetting(trx, { key: 'epoch', value: 1 })
      await readSetting(db, 'epoch')
    })
    await expect(bypassing).rejects.toThrow('use trx')
    await expect(transact(db, () => transact(db, () => Promise.resolve(1)))).rejects.toThrow('use trx')
    expect(await readSetting(db, 'epoch')).toBeNull()
    await writeSetting(db, { key: 'epoch', value: 2 })
  })

  it('no source file other than transact.ts begins a database transaction', () => {
    const files = readdirSync(join(import.meta.dirname, '..'), { recursive: true, encoding: 'utf8' }).filter(
      (name) => name.endsWith('.ts') && !name.endsWith('.test.ts'),
    )
    const readers = files.filter((name) =>
      read(join(import.meta.dirname, '..', name)).includes('.transaction()'),
    )
    expect(readers).toEqual(['store/transact.ts'])
  })

  it('calls onCommit before and after each commit, but not for reads', async () => {
    const seen: string[] = []
    await fixture.reopen({ onCommit: (when) => seen.push(when) })
    await readSetting(fixture.opened.db, 'epoch')
    expect(seen).toEqual([])
    await writeSetting(fixture.opened.db, { key: 'epoch', value: 1 })
    await transact(fixture.opened.db, async (trx) => {
      await writeSetting(trx, { key: 'epoch-seen', value: 1 })
      await writeSetting(trx, { key: 'legacy-backups-until', value: 1 })
    })
    expect(seen).toEqual(['before', 'after', 'before', 'after'])
  })
})
