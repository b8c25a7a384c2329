import { useTestDatabase } from '@drover/test/kit/coordinator/use-store.ts'
import { describe, expect, it } from 'vitest'
import {
  insertJoinToken,
  type JoinTokenRow,
  readJoinToken,
  readJoinTokens,
  revokeJoinToken,
  spendJoinToken,
} from './join-tokens.ts'
import { transact } from '../transact.ts'

const fixture = useTestDatabase()

const TOKEN: JoinTokenRow = {
  id: 'aaaaaaaaaa',
  publicKey: new Uint8Array(32),
  usesLeft: 2,
  role: 'any',
  cluster: null,
  cidrs: ['10.0.0.0/24'],
  labels: { site: 'a' },
  approve: 'auto',
  replaces: null,
  createdBy: 'me',
  creatorRole: 'admin',
  createdAt: 1,
  expiresAt: 1000,
  revokedAt: null,
}

describe('join tokens', () => {
  it('reads a join token back as it was stored', async () => {
    await insertJoinToken(fixture.opened.db, TOKEN)
    await fixture.reopen()
    expect(await readJoinToken(fixture.opened.db, TOKEN.id)).toEqual(TOKEN)
    expect(await readJoinTokens(fixture.opened.db)).toEqual([TOKEN])
    expect(await readJoinToken(fixture.opened.db, 'bbbbbbbbbb')).toBeNull()
  })

  it('spends one use at a time, and refuses a used-up, expired or revoked token', async () => {
    const { db } = fixture.opened
    await insertJoinToken(db, TOKEN)
    const spend = (host: string, now = 10): Promise<void> =>
      transact(db, (trx) => spendJoinToken(trx, { id: TOKEN.id, host, now }))
    const refused = { code: 'enrol.token' }
    await expect(spend('a', 1000)).rejects.toMatchObject(refused)
    await spend('a')
    await spend('b')
    await expect(spend('c')).rejects.toMatchObject(refused)
    await insertJoinToken(db, { ...TOKEN, id: 'cccccccccc' })
    expect([await revokeJoinToken(db, 'cccccccccc', 5), await revokeJoinToken(db, 'cccccccccc', 6)]).toEqual([
      true,
      false,
    ])
    await expect(spendJoinToken(db, { id: 'cccccccccc', host: 'd', now: 10 })).rejects.toMatchObject({
      code: 'enrol.token',
    })
  })
})
