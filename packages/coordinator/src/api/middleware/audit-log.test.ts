import { AuditEntrySchema, findAuditChainBreak, ROUTES } from '@drover/protocol'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { signIn } from '@drover/test/kit/coordinator/sign-in.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { isOnPostgres } from '@drover/test/kit/postgres/test-databases.ts'
import { sql } from 'kysely'
import { expect, it } from 'vitest'
import { pruneAuditLog } from '../../store/auth/audit.ts'

const fixture = useSite()
const get = async (path: string, token = fixture.admin): Promise<unknown> =>
  (await callApi(fixture.coordinator, `GET /api/v1/${path}`, { token })).json
const lines = async () => AuditEntrySchema.array().parse(await get('audit'))

it('the audit log records each request before it runs and its outcome afterwards, in one hash chain', async () => {
  const plan = await fixture.forecast()
  const { id, hash } = plan.json
  const approve = `POST /api/v1/forecasts/${String(id)}/approve` as const
  await callApi(fixture.coordinator, approve, {
    token: await fixture.coordinator.token('viewer'),
    body: { hash },
  })
  const page = await signIn(fixture.coordinator, fixture.admin)
  const once = { headers: { ...page.headers, 'idempotency-key': 'the-same-key' }, body: { hash } }
  await callApi(fixture.coordinator, approve, once)
  await callApi(fixture.coordinator, approve, once)
  const all = await lines()
  expect(all.map(({ who, via, what, outcome, of }) => [who, via, what, outcome, of].join(' '))).toEqual([
    'admin-person api cluster.forecast asked ',
    'admin-person api cluster.forecast done 1',
    'viewer-person api forecast.approve refused ',
    'admin-person api session.link asked ',
    'admin-person api session.link done 4',
    'admin-person page session.begin done ',
    'admin-person page forecast.approve asked ',
    'admin-person page forecast.approve done 7',
  ])
  for (const at of [1, 2, 6])
    expect(all[at]).toMatchObject({ plan: id, hash, cluster: 'home', from: '127.0.0.1' })
  expect(all.map((line, at) => findAuditChainBreak(all[at - 1] ?? null, line)).filter(Boolean)).toEqual([])
})

it.skipIf(isOnPostgres())(
  "the API doesn't execute a request when its audit entry can't be written",
  async () => {
    const plan = await fixture.forecast()
    await sql`create trigger no before insert on audit begin select raise(abort, 'no'); end`.execute(
      fixture.coordinator.context.db,
    )
    expect([(await fixture.approve(plan)).status, fixture.coordinator.context.state.runs.size]).toEqual([
      500, 0,
    ])
  },
)

it('pruning the audit log keeps the last entry before the cutoff', async () => {
  const { context, clock } = fixture.coordinator
  await fixture.forecast()
  clock.advance(1_000)
  await fixture.forecast()
  await pruneAuditLog(context.db, clock.now(), 100)
  expect((await lines()).map(({ seq }) => seq)).toEqual([2, 3, 4])
})

it('the activity log pages without duplicates, and a cluster-scoped token sees only its cluster', async () => {
  await fixture.startRun()
  await fixture.until('done')
  for (let time = 0; time < 110; time += 1)
    await callApi(fixture.coordinator, 'DELETE /api/v1/hosts/nobody', { token: fixture.admin })
  const read = async (query: string, token?: string) =>
    ROUTES['audit.log'].response.parse(await get(`log${query}`, token))
  const first = await read('')
  const second = await read(`?before=${String(first.earlier)}`)
  const all = [...first.entries, ...second.entries]
  expect([first.entries.length, second.earlier, new Set(all.map(({ id }) => id)).size]).toEqual([
    100,
    null,
    all.length,
  ])
  expect(all.filter(({ refused }) => refused?.includes('nobody'))).toHaveLength(110)
  expect(all.filter(({ text }) => text.includes(' enrolled '))).toHaveLength(2)
  const own = await read('?by=people', await fixture.coordinator.token('viewer', { cluster: 'home' }))
  expect(own.entries.map(({ text }) => text.replace(/fc-\w+/, 'P'))).toEqual([
    'approved plan P',
    'planned a spec for home',
  ])
})
