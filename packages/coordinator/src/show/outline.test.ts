import { render, SHAPES } from '@drover/protocol'
import { call } from '@drover/test/kit/coordinator/call.ts'
import { enrolLarge, LARGE, SMALL } from '@drover/test/kit/coordinator/drive.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { beforeEach, expect, it } from 'vitest'

const world = useSite(enrolLarge)
const FIRST = `# why\n${SMALL.replace('{ select: { role: server } }', '{ names: [node-1] }')}`
const ask = async (line: Parameters<typeof call>[1], body?: object) =>
  call(world.coordinator, line, { token: world.admin, body })
const listed = async (): Promise<readonly string[]> =>
  SHAPES['forecast.list'].answer
    .parse((await ask('GET /api/v1/forecasts')).json)
    .map(({ state, does }) => `${state}: ${does.map(render).join(', ')}`)
const later = async (spec: string) => (world.coordinator.clock.advance(1), world.forecast(spec))

beforeEach(async () => {
  await world.approve(await world.forecast(FIRST))
  await world.until('done')
})

it("lists each plan's state and its changes relative to the cluster at that time", async () => {
  await later(LARGE)
  await world.approve(await later(LARGE))
  await later(FIRST.replace('snapshots: false', ''))
  expect(await listed()).toEqual([
    expect.stringMatching(/^waiting: removes 2 servers.*changes snapshots$/),
    'approved: adds 2 servers, moves the data to etcd',
    expect.stringMatching(/^overtaken: /),
    'approved: creates home with 1 server and 1 agent',
  ])
})

it.each([0, -3_600_000])('treats the last created plan as pending, even when created %i ms after the previous one', async (ms) => {
  for (let round = 0; round < 4; round += 1) {
    world.coordinator.clock.advance(ms)
    const { json } = await world.forecast(LARGE)
    expect((await ask('GET /api/v1/clusters/home')).json['pending']).toBe(json['id'])
    expect((await listed()).filter((line) => line.startsWith('waiting'))).toEqual([(await listed())[0]])
    expect((await ask('GET /api/v1/forecasts?limit=1')).json).toMatchObject([{ id: json['id'] }])
  }
})

it("a discarded plan is no longer pending, can't be approved, and its request is dropped", async () => {
  const plan = await ask('POST /api/v1/clusters/home/deletion', { confirm: 'home' })
  expect((await ask(`DELETE /api/v1/forecasts/${String(plan.json['id'])}`)).json).toMatchObject({
    state: 'discarded',
    isFinal: true,
    after: null,
  })
  expect((await ask('GET /api/v1/clusters/home')).json['pending']).toBeNull()
  expect((await world.approve(plan)).json['message']).toBe('admin-person has discarded this plan')
  expect(world.coordinator.context.world.requests.size).toBe(0)
})

it('returns the approved spec text, or generates an equivalent one when none is stored', async () => {
  await later(LARGE)
  expect((await ask('GET /api/v1/clusters/home/spec')).json).toEqual({
    text: FIRST,
    files: {},
    isOriginal: true,
  })
  await world.coordinator.context.db.deleteFrom('forecast_note').execute()
  const { text, isOriginal } = (await ask('GET /api/v1/clusters/home/spec')).json
  expect([isOriginal, (await later(String(text))).json['quiet']]).toEqual([false, true])
})
