import { formatMessage, ROUTES } from '@drover/protocol'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { enrolThreeServersAndWorker, LARGE_SPEC, SMALL_SPEC } from '@drover/test/kit/coordinator/drive.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { beforeEach, expect, it } from 'vitest'

const fixture = useSite(enrolThreeServersAndWorker)
const FIRST = `# why\n${SMALL_SPEC.replace('{ select: { role: server } }', '{ names: [node-1] }')}`
const request = async (line: Parameters<typeof callApi>[1], body?: object) =>
  callApi(fixture.coordinator, line, { token: fixture.admin, body })
const listed = async (): Promise<readonly string[]> =>
  ROUTES['forecast.list'].response
    .parse((await request('GET /api/v1/forecasts')).json)
    .map(({ state, does }) => `${state}: ${does.map(formatMessage).join(', ')}`)
const later = async (spec: string) => (fixture.coordinator.clock.advance(1), fixture.forecast(spec))

beforeEach(async () => {
  await fixture.approve(await fixture.forecast(FIRST))
  await fixture.until('done')
})

it("GET /forecasts lists each plan's state and its changes relative to the cluster at that time", async () => {
  await later(LARGE_SPEC)
  await fixture.approve(await later(LARGE_SPEC))
  await later(FIRST.replace('snapshots: false', ''))
  expect(await listed()).toEqual([
    // The two servers haven't joined yet, so nothing has to be removed from them.
    'waiting: updates the snapshot schedule on node-1, changes servers, snapshots',
    'approved: moves the data to etcd, restarts k3s on node-1, adds 2 servers (node-3, node-4)',
    expect.stringMatching(/^overtaken: /),
    'approved: creates home with 1 server and 1 agent, installs workload-failover',
  ])
})

it.each([0, -3_600_000])(
  'the most recently created plan is the pending one, even if the clock moves by %i ms between plans',
  async (ms) => {
    for (let round = 0; round < 4; round += 1) {
      fixture.coordinator.clock.advance(ms)
      const { json } = await fixture.forecast(LARGE_SPEC)
      expect((await request('GET /api/v1/clusters/home')).json['pending']).toBe(json['id'])
      expect((await listed()).filter((line) => line.startsWith('waiting'))).toEqual([(await listed())[0]])
      expect((await request('GET /api/v1/forecasts?limit=1')).json).toMatchObject([{ id: json['id'] }])
    }
  },
)

it("a discarded cluster deletion plan is no longer pending, can't be approved and leaves no request", async () => {
  const plan = await request('POST /api/v1/clusters/home/deletion', { confirm: 'home' })
  expect((await request(`DELETE /api/v1/forecasts/${String(plan.json['id'])}`)).json).toMatchObject({
    state: 'discarded',
    isFinal: true,
    after: null,
  })
  expect((await request('GET /api/v1/clusters/home')).json['pending']).toBeNull()
  expect((await fixture.approve(plan)).json['message']).toBe('admin-person has discarded this plan')
  expect(fixture.coordinator.context.state.requests.size).toBe(0)
})

it('GET /clusters/:name/spec returns the approved spec text, or generates it when none is stored', async () => {
  await later(LARGE_SPEC)
  expect((await request('GET /api/v1/clusters/home/spec')).json).toEqual({
    text: FIRST,
    files: {},
    isOriginal: true,
    revision: expect.any(String) as string,
  })
  await fixture.coordinator.context.db.deleteFrom('forecast_note').execute()
  const { text, isOriginal } = (await request('GET /api/v1/clusters/home/spec')).json
  expect([isOriginal, (await later(String(text))).json['quiet']]).toEqual([false, true])
})
