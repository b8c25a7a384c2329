import { copyFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import Database from 'better-sqlite3'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { type JoinTokenBody } from '@drover/protocol'
import { type Decision, parseToken, toText } from '@drover/protocol/node'
import { call } from '@drover/test/kit/coordinator/call.ts'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { greetingOf } from '@drover/test/kit/wire/greeting.ts'
import { makeHost, type TestHost } from '@drover/test/kit/wire/identity.ts'
import { backupTo } from '../store/sqlite/backup.ts'

const held = {} as { coordinator: TestCoordinator; admin: string; id: string }
beforeEach(async () => {
  held.coordinator = await startTestCoordinator()
  held.admin = await held.coordinator.token('admin')
})
afterEach(() => held.coordinator.remove())

const ask = (line: Parameters<typeof call>[1], body?: object) =>
  call(held.coordinator, line, { token: held.admin, ...(body === undefined ? {} : { body }) })
const makeToken = async (body: Partial<JoinTokenBody> = {}): Promise<string> => {
  const parsed = parseToken(
    'join',
    /drvj1_\S+/.exec(String((await ask('POST /api/v1/tokens', body)).json['line']))?.[0] ?? '',
  )
  if (!parsed.ok) throw new Error('no token in the line')
  return parsed.token.id
}
const enrol = async (host: TestHost, body: Partial<JoinTokenBody> = {}): Promise<Decision> =>
  held.coordinator.decide.enrol({ ...greetingOf(host), tokenId: await makeToken(body) })
/** Reconnects a host with the enrolment record from its last ACCEPT message. */
const comeBack = (host: TestHost, last: Decision): Promise<Decision> => {
  if (!last.ok) throw new Error('was never let in')
  const { nodeId, serial, enrolledAt: at } = last
  const claimed = { nodeId, serial, at, nodePub: toText(host.node.publicKey) }
  return held.coordinator.decide.resume({ ...greetingOf(host), claimed })
}
const copyDatabase = async (): Promise<void> => {
  const { root } = held.coordinator
  const raw = new Database(join(root, 'drover.db'))
  await backupTo({ raw }, join(root, 'older.db'))
  raw.close()
}
const putOlderBack = async (): Promise<void> => {
  const { root, clock, stop } = held.coordinator
  await stop()
  copyFileSync(join(root, 'older.db'), join(root, 'drover.db'))
  for (const end of ['-wal', '-shm']) rmSync(join(root, `drover.db${end}`), { force: true })
  held.coordinator = await startTestCoordinator({ root, clock })
}

it('after a database restore, automatically readmits only hosts that were active and unrestricted', async () => {
  await copyDatabase()
  const cases = { free: {}, waits: { approve: 'manual' }, limited: { role: 'agent' }, removed: {} } as const
  const hosts = await Promise.all(
    Object.entries(cases).map(async ([hostname, body]) => {
      const host = makeHost({ hostname })
      return { hostname, host, last: await enrol(host, body) }
    }),
  )
  expect(await ask('DELETE /api/v1/hosts/removed')).toMatchObject({ status: 200 })
  await putOlderBack()
  const after = await Promise.all(
    hosts.map(async ({ hostname, host, last }) => {
      const decision = await comeBack(host, last)
      return [hostname, decision.ok ? decision.state : decision.code]
    }),
  )
  expect(Object.fromEntries(after)).toEqual({
    free: 'active',
    waits: 'pending',
    limited: 'pending',
    removed: 'revoked',
  })
})

it('keeps removed hosts and revoked tokens invalid after restoring a database that still has them', async () => {
  const host = makeHost({ hostname: 'one' })
  const last = await enrol(host)
  const join = await makeToken({ count: 5 })
  const other = await ask('POST /api/v1/access', { name: 'anna', role: 'viewer' })
  await copyDatabase()
  await ask('DELETE /api/v1/hosts/one')
  const { token, access } = other.json as { token: string; access: { id: string } }
  for (const id of [join, access.id])
    expect(await ask(`DELETE /api/v1/tokens/${id}`)).toMatchObject({ status: 200 })
  await putOlderBack()
  expect((await ask('GET /api/v1/hosts')).json).toEqual([])
  expect(await comeBack(host, last)).toMatchObject({ ok: false, code: 'revoked' })
  expect(await held.coordinator.decide.enrol({ ...greetingOf(makeHost()), tokenId: join })).toMatchObject({
    ok: false,
  })
  expect((await call(held.coordinator, 'GET /api/v1/hosts', { token })).status).toBe(401)
})
