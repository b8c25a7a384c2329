import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { useTestDatabase } from '@drover/test/kit/coordinator/use-store.ts'
import { describe, expect, it } from 'vitest'
import { encryptSecret, hasSecret, readSecret, readSecretIds, writeSecret } from './secrets.ts'

const fixture = useTestDatabase()
const read = (path: string): string => readFileSync(path, 'latin1')

describe('secrets', () => {
  it("a stored secret is encrypted, can't be read under another id, and is never overwritten", async () => {
    const { db } = fixture.opened
    const kek = new Uint8Array(32).fill(7)
    const value = new TextEncoder().encode('a very secret thing')
    const id = 'cluster/home/server-token'
    expect(await hasSecret(db, id)).toBe(false)
    await writeSecret(db, await encryptSecret({ id, value, kek, now: 1 }))
    await writeSecret(db, await encryptSecret({ id, value: new Uint8Array([1]), kek, now: 2 }))
    expect(await hasSecret(db, id)).toBe(true)
    expect(await readSecret(db, 'cluster/home/server-token', kek)).toEqual(value)
    expect(await readSecretIds(db)).toEqual(['cluster/home/server-token'])
    await expect(readSecret(db, 'cluster/home/server-token', new Uint8Array(32))).rejects.toThrow(
      "can't decrypt",
    )
    await fixture.opened.backup(join(fixture.folder, 'backup.db'))
    await fixture.reopen()
    for (const name of readdirSync(fixture.folder))
      expect(read(join(fixture.folder, name))).not.toContain('very secret')
    await fixture.opened.db.updateTable('secret').set({ id: 'cluster/away/server-token' }).execute()
    await expect(readSecret(fixture.opened.db, 'cluster/away/server-token', kek)).rejects.toThrow(
      "can't decrypt",
    )
  })
})
