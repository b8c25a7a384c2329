import { callApi, type TestResponse } from '@drover/test/kit/coordinator/call-api.ts'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { enrolServerAndWorker, SMALL_SPEC } from '@drover/test/kit/coordinator/drive.ts'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { deleteExpiredRows } from '../prune-history.ts'

const fixture = {} as { coordinator: TestCoordinator; token: string }
const OTHER = `${SMALL_SPEC}options: { disable: [traefik] }\n`

const call = async (line: Parameters<typeof callApi>[1], body?: object): Promise<TestResponse['json']> =>
  (await callApi(fixture.coordinator, line, { token: fixture.token, ...(body && { body }) })).json
const plan = (spec: string, query = ''): Promise<TestResponse['json']> => {
  fixture.coordinator.clock.advance(1)
  return call(`POST /api/v1/clusters/home/forecast${query}`, { spec })
}
const dryRun = (spec: string): Promise<TestResponse['json']> => plan(spec, '?dryRun=yes')
const pathOf = ({ id }: TestResponse['json']): string => `/api/v1/forecasts/${String(id)}`
const approve = (json: TestResponse['json']) => call(`POST ${pathOf(json)}/approve`, { hash: json['hash'] })
const pending = async (): Promise<unknown> => (await call('GET /api/v1/clusters/home'))['pending']

beforeEach(async () => {
  fixture.coordinator = await startTestCoordinator()
  await enrolServerAndWorker(fixture.coordinator)
  fixture.token = await fixture.coordinator.token('admin')
  await approve(await plan(SMALL_SPEC))
})
afterEach(() => fixture.coordinator.remove())

it('a dry run is not pending, can be approved by its ID, and keeps its diff afterwards', async () => {
  expect(await dryRun(`# a comment\n${SMALL_SPEC}`)).toMatchObject({ diffs: { spec: [] } })
  const tried = await dryRun(OTHER)
  expect(await pending()).toBeNull()
  expect(await approve(tried)).toMatchObject({ state: 'running' })
  expect(await call(`GET ${pathOf(tried)}`)).toMatchObject({
    diffs: { spec: [{ lines: [' options:', '+  disable:', '+    - traefik'] }] },
  })
})

it('a dry run leaves a waiting plan waiting, also when it is discarded or history is pruned', async () => {
  const waiting = await plan(OTHER)
  const tried = await dryRun(OTHER)
  expect(await call(`GET ${pathOf(waiting)}/outline`)).toMatchObject({ state: 'waiting' })
  expect(await call(`DELETE ${pathOf(tried)}`)).toMatchObject({ state: 'discarded', dryRun: true })
  const { db, now } = fixture.coordinator.context
  await deleteExpiredRows({ db, now: () => now() + 31 * 86_400_000 }, { pause: 0 })
  expect(await pending()).toBe(waiting['id'])
})
