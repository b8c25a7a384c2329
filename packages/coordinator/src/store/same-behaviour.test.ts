// What SQLite and PostgreSQL do differently by themselves, and the store must do alike.
import { createMessage, findAuditChainBreak } from '@drover/protocol'
import { useTestDatabase } from '@drover/test/kit/coordinator/use-store.ts'
import { expect, it } from 'vitest'
import { insertApiToken, readApiTokens, writeApiToken } from './auth/api-tokens.ts'
import { appendAudit, readAudit } from './auth/audit.ts'
import { appendEvent, readEvents, readEventsBefore } from './events.ts'
import { readOrdersOfRuns } from './orders.ts'
import { readSetting, writeSetting } from './settings.ts'
import { transact } from './transact.ts'

const fixture = useTestDatabase()
const EVENT = { at: 1, said: createMessage('host.online', { host: 'a' }) }

it('stores NUL and lone surrogates in text and JSON, and sorts text by its bytes', async () => {
  const { db } = fixture.opened
  const sorted = [
    '\0',
    '\0\0',
    '\0\x01',
    '\x01',
    '\x01\x01',
    '\x01\x02',
    '\x02',
    'B',
    '_',
    'a',
    'a\0b',
    'a-c',
    'ab',
    'é',
    '😀',
  ]
  for (const key of sorted.toReversed())
    await db.insertInto('wait').values({ cluster: 'c', key, since: 1 }).execute()
  const keys = db.selectFrom('wait').select('key').orderBy('key')
  expect((await keys.execute()).map(({ key }) => key)).toEqual(sorted)
  expect(await keys.where('key', '=', 'a\0b').execute()).toEqual([{ key: 'a\0b' }])

  const odd = 'a\0b\ud800c\\u0000'
  const said = createMessage('host.online', { host: odd })
  await appendEvent(db, { at: 1, host: odd, said })
  expect(await readEvents(db, 0, 1)).toMatchObject([{ host: odd.toWellFormed(), said }])
})

it('an audit entry with NUL and a lone surrogate keeps the chain intact', async () => {
  const { db } = fixture.opened
  const rest = { token: '', from: '', on: '', cluster: null, plan: null, hash: null, of: null, why: null }
  await appendAudit(db, {
    ...rest,
    at: 1,
    who: 'a\0b\udc00',
    via: 'api',
    what: 'host.remove',
    outcome: 'done',
  })
  const entries = await readAudit(db, { after: 0, since: 0, limit: 2 })
  expect(entries.map((entry) => findAuditChainBreak(null, entry))).toEqual([null])
})

it('rows with equal times stay in the order of their creation after an update', async () => {
  const { db } = fixture.opened
  const token = {
    digest: Buffer.from('d'),
    role: 'admin',
    owner: 'me',
    created_at: 1,
    expires_at: 2,
  } as const
  for (const id of ['b', 'c', 'a']) await insertApiToken(db, { ...token, id, revoked_at: null })
  for (const row of (await readApiTokens(db)).slice(0, 1)) await writeApiToken(db, { ...row, revoked_at: 1 })
  expect((await readApiTokens(db)).map(({ id }) => id)).toEqual(['b', 'c', 'a'])
})

it('a rollback leaves no gap in event numbers, and a deleted number is not used again', async () => {
  const { db } = fixture.opened
  await appendEvent(db, EVENT)
  const failing = transact(db, (trx) => appendEvent(trx, EVENT).then(() => Promise.reject(new Error('no'))))
  await expect(failing).rejects.toThrow('no')
  await db.deleteFrom('event').execute()
  expect((await appendEvent(db, EVENT)).seq).toBe(2)
})

it('accepts an empty list, and a fraction or a huge number as a bound', async () => {
  const { db } = fixture.opened
  await appendEvent(db, { ...EVENT, at: Number.MAX_SAFE_INTEGER, cluster: 'home' })
  expect((await readOrdersOfRuns(db, [])).size).toBe(0)
  for (const before of [1.5, 1e30])
    expect(await readEventsBefore(db, { before, cluster: 'home', host: null, limit: 5 }, [])).toMatchObject([
      { seq: 1, at: Number.MAX_SAFE_INTEGER },
    ])
})

it('runs concurrent writes and transactions in the order in which they were started', async () => {
  const { db } = fixture.opened
  const write = (value: number, trx = db) => writeSetting(trx, { key: 'epoch', value })
  await Promise.all([transact(db, (trx) => write(1, trx)), write(2), transact(db, (trx) => write(3, trx))])
  expect(await readSetting(db, 'epoch')).toBe(3)
})
