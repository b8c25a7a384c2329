import { expect, it } from 'vitest'
import { LockHeldError, openPostgres } from '../../../packages/coordinator/src/store/postgres/open.ts'
import { readSetting, writeSetting } from '../../../packages/coordinator/src/store/settings.ts'
import { transact } from '../../../packages/coordinator/src/store/transact.ts'
import type { TestPostgres } from '../../kit/postgres/index.ts'
import { createTestDatabase } from '../../kit/postgres/test-databases.ts'
import type { HolderInput } from './holder-process.ts'
import { contend, forkHolder } from './holders.ts'

const BY_OLD = { key: 'join-token-pin/by', value: 'old' }

export const TAKEN_OVER = { inherited: null, reports: ['active', 'lost', 'refused'], stored: 'new' }

/** Lets a holder in another process get into trouble while a standby waits. Returns what happened. */
export const outcomeOf = async (input: HolderInput): Promise<object> => {
  const { child, reports } = forkHolder(input)
  await expect.poll(() => reports).toEqual(['active'])
  const standby = contend(input.url)
  await expect.poll(() => standby.seen).toEqual(['standby'])
  child.send('go')
  const { db } = await standby.opening
  const inherited = await readSetting(db, 'join-token-pin/by')
  await writeSetting(db, { key: 'join-token-pin/by', value: 'new' })
  child.kill('SIGCONT')
  await expect.poll(() => reports).toHaveLength(3)
  return { inherited, reports, stored: await readSetting(db, 'join-token-pin/by') }
}

export const testLock = (postgres: { readonly server: TestPostgres }): void => {
  it('a holder that is frozen in a transaction loses the lock, and stores nothing when it continues', async () => {
    expect(
      await outcomeOf({
        url: await createTestDatabase(),
        trouble: 'frozen in a transaction',
        timing: { everyMs: 100, silenceMs: 1_500 },
      }),
    ).toEqual(TAKEN_OVER)
  })

  it('a standby waits through a restart of PostgreSQL, which the holder reports once', async () => {
    const url = await createTestDatabase()
    const active = contend(url)
    const { db } = await active.opening
    await writeSetting(db, BY_OLD)
    const standby = contend(url)
    await expect(openPostgres(url)).rejects.toThrow(LockHeldError)
    await expect.poll(() => standby.seen).toEqual(['standby'])
    await postgres.server.restart({
      whileDown: () => expect.poll(() => standby.seen).toContain('unavailable'),
    })
    const successor = await standby.opening
    await expect(writeSetting(db, { key: 'join-token-pin/by', value: 'late' })).rejects.toThrow('was lost')
    expect(await readSetting(successor.db, 'join-token-pin/by')).toBe('old')
    await successor.close()
    expect([active.lost.length, standby.lost.length]).toEqual([1, 0])
  })

  it.each(['single write', 'transaction'])('a %s is refused once the epoch has changed', async (kind) => {
    const url = await createTestDatabase()
    const { opening, lost } = contend(url)
    const { db } = await opening
    await postgres.server.admin('update drover_lock set epoch = epoch + 1', url)
    const write =
      kind === 'transaction' ? transact(db, (trx) => writeSetting(trx, BY_OLD)) : writeSetting(db, BY_OLD)
    await expect(write).rejects.toThrow('another coordinator has taken over')
    expect(lost).toHaveLength(1)
    expect(await postgres.server.admin("select from setting where key = 'join-token-pin/by'", url)).toEqual(
      [],
    )
  })

  it('a full disk fails only the statement, but a commit that fails ends the session', async () => {
    const url = await createTestDatabase()
    await postgres.server.admin(
      `create function fail() returns trigger language plpgsql as 'begin raise disk_full; end';
      create trigger now before insert on fence for each row execute function fail();
      create constraint trigger late after insert on setting initially deferred for each row execute function fail()`,
      url,
    )
    const { opening, lost } = contend(url)
    const { db } = await opening
    const insert = db.insertInto('fence').values({ resource: 'a', value: 1 })
    await expect(insert.execute()).rejects.toMatchObject({ code: 'storage.full' })
    expect([await readSetting(db, 'join-token-pin/by'), lost]).toEqual([null, []])
    await expect(writeSetting(db, BY_OLD)).rejects.toThrow('a commit failed')
    await expect(readSetting(db, 'join-token-pin/by')).rejects.toThrow('a commit failed')
    expect(lost).toHaveLength(1)
  })
}
