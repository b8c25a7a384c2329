import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { formatMessage, type JoinTokenBody, remedyFor, type TokenResponse } from '@drover/protocol'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { buildAuthenticatedHello } from '@drover/test/kit/wire/greeting.ts'
import { createTestHost } from '@drover/test/kit/wire/identity.ts'
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest'
import { queryPlans } from '@drover/test/kit/coordinator/query-plans.ts'
import { tokenHandlers } from '../../api/routes/auth/tokens.ts'
import type { Context } from '../../fleet/context.ts'
import { sendDueAlerts } from '../notify/send-alerts.ts'
import { findCoordinatorFindings } from './coordinator-findings.ts'

const DAY_MS = 86_400_000
const DAY_MINUTES = 1440
const YEAR = { forMinutes: 365 * DAY_MINUTES, cidr: ['10.0.0.0/24'] }
const fixture = {} as { coordinator: TestCoordinator; admin: string }

const apiToken = (owner: string, days: number): Promise<string> =>
  fixture.coordinator.token('admin', { owner, expiresAt: fixture.coordinator.clock.now() + days * DAY_MS })
const passDays = (days: number): void => fixture.coordinator.clock.advance(days * DAY_MS)
const call = (line: Parameters<typeof callApi>[1], body?: object, token = fixture.admin) =>
  callApi(fixture.coordinator, line, { token, body })
const create = async (body: Partial<JoinTokenBody>, token?: string): Promise<TokenResponse> =>
  (await call('POST /api/v1/tokens', body, token)).json['token'] as TokenResponse
const enrols = async ({ id }: TokenResponse): Promise<boolean> =>
  (await fixture.coordinator.decide.enrol({ ...buildAuthenticatedHello(createTestHost()), tokenId: id })).ok
const warnings = async (context = fixture.coordinator.context): Promise<string[]> =>
  (await findCoordinatorFindings(context))
    .filter(({ said }) => said.code.includes('join-token'))
    .map(({ level, said }) => `${level}: ${formatMessage(said)}; ${String(remedyFor(said))}`)

beforeEach(async () => {
  fixture.coordinator = await startTestCoordinator()
  fixture.admin = await apiToken('root', 1000)
})
afterEach(() => fixture.coordinator.remove())

it('a join token lasts up to a year only if manual approval or a network really limits it', async () => {
  const cases: readonly (readonly [number, Partial<JoinTokenBody>])[] = [
    [201, { forMinutes: DAY_MINUTES, cidr: [] }],
    [201, {}],
    [201, { cidr: ['0.0.0.0/0'], approve: 'manual' }],
    [400, { forMinutes: DAY_MINUTES + 1, cidr: [] }],
    [400, { forMinutes: YEAR.forMinutes + 1 }],
    [400, { cidr: ['10.0.0.1/0'] }],
    [400, { cidr: ['10.0.0.0/24', '::/0'] }],
    [400, { cidr: ['192.0.0.0/2', '0.0.0.0/1', '128.0.0.0/2'] }],
    [400, { cidr: ['8000::/1', '::/1'] }],
  ]
  for (const [status, body] of cases)
    expect([(await call('POST /api/v1/tokens', { ...YEAR, ...body })).status, body]).toEqual([status, body])
})

it.each([
  ['manual', { ...YEAR, count: 2 }],
  ['manual', { ...YEAR, count: 2, cidr: [] }],
  ['auto', { ...YEAR, count: 2, approve: 'auto' as const }],
  ['auto', YEAR],
  ['auto', { forMinutes: DAY_MINUTES, count: 2 }],
])('the approval of hosts is %s for the join token %j', async (approve, body) => {
  expect(await create(body)).toMatchObject({ approve })
})

it('a long-lived join token with uses left is reported before it expires, with the command for the next one', async () => {
  const token = await create({ ...YEAR, count: 3, role: 'agent', labels: { site: 'a' } })
  const spent = await create(YEAR)
  const revoked = await create(YEAR)
  await call(`DELETE /api/v1/tokens/${revoked.id}`)
  passDays(350)
  expect([await enrols(token), await enrols(spent)]).toEqual([true, true])
  await create({ forMinutes: DAY_MINUTES })
  expect(await warnings()).toEqual([])
  passDays(2)
  expect(await warnings()).toEqual([
    expect.stringMatching(/^note: join token \w+ expires on [\d-]+, with 2 uses left/),
  ])
  const listed = (await call('GET /api/v1/tokens')).json as unknown as TokenResponse[]
  expect(listed.filter(({ warning }) => warning !== undefined).map(({ id }) => id)).toEqual([token.id])
  passDays(7)
  expect(await warnings()).toEqual([
    expect.stringMatching(
      /^asks.*drover join-command --for 365d --count 2 --cidr 10.0.0.0\/24 --approve manual --role agent --label site=a;/,
    ),
  ])
  passDays(6)
  expect([await warnings(), await enrols(token)]).toEqual([[], false])
})

it("a join token that would end with its creator's API token is reported, and works again with a new one", async () => {
  const token = await create(YEAR, await apiToken('anna', 30))
  expect(token.usableUntil).toBe(token.createdAt + 30 * DAY_MS)
  passDays(25)
  expect(await warnings()).toEqual([
    expect.stringMatching(/^asks.*stops working on.*token create --name anna --role admin/),
  ])
  passDays(5)
  expect([await warnings(), await enrols(token)]).toEqual([
    [expect.stringMatching(/^asks.*is refused, because its creator anna/)],
    false,
  ])
  await apiToken('anna', 365)
  expect([await warnings(), await enrols(token)]).toEqual([[], true])
})

it('a long-lived join command is reported once the TLS key that it pins has changed', async () => {
  await create(YEAR)
  const { context } = fixture.coordinator
  expect(await warnings({ ...context, keys: { ...context.keys, pin: 'sha256//new' } })).toEqual([
    expect.stringMatching(/^asks.*TLS key has changed/),
  ])
})

it('an expiring join token causes one alert, which ends when the token is revoked', async () => {
  const bodies: string[] = []
  const server = createServer(
    (request, response) => void text(request).then((body) => (bodies.push(body), response.end())),
  )
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  onTestFinished(() => void server.close())
  await call('POST /api/v1/receivers', {
    name: 'hook',
    to: `http://127.0.0.1:${String((server.address() as AddressInfo).port)}/`,
  })
  const checkAfterEach = async (...days: number[]): Promise<void> => {
    for (const each of days) {
      passDays(each)
      await sendDueAlerts(fixture.coordinator.context)
    }
  }
  const { id } = await create({ ...YEAR, forMinutes: 6 * DAY_MINUTES })
  await checkAfterEach(1, 1)
  expect(bodies).toEqual([])
  await checkAfterEach(1, 0.5, 0.5)
  await call(`DELETE /api/v1/tokens/${id}`)
  await checkAfterEach(0.1, 0.1)
  const sentence = expect.stringContaining(`join token ${id} expires`) as string
  expect(bodies.map((body): unknown => JSON.parse(body))).toMatchObject([
    { type: 'begun', sentence },
    { type: 'over' },
  ])
})

it('the list of tokens reads the API tokens no more often for six join tokens than for one', async () => {
  const countScans = async (): Promise<number> => {
    const { context } = fixture.coordinator
    const list = tokenHandlers['token.list'] as (context: Context) => Promise<unknown>
    const plans = await queryPlans(context.db, (db) => list({ ...context, db }))
    return plans.filter((line) => line.includes(' api_token')).length
  }
  await create(YEAR)
  const few = await countScans()
  for (let more = 0; more < 5; more += 1) await create(YEAR)
  expect(await countScans()).toBe(few)
})
