import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { Readable } from 'node:stream'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { callApi } from '../../kit/coordinator/call-api.ts'
import { createTestClock } from '../../kit/coordinator/clock.ts'
import { startTestCoordinator, type TestCoordinator } from '../../kit/coordinator/coordinator.ts'
import { SMALL_SPEC } from '../../kit/coordinator/drive.ts'
import { useSite } from '../../kit/coordinator/use-site.ts'
import { checkGetRoutes } from './check-get-routes.ts'
import { readReleasedApiSchemas, schemaErrors } from './released-api.ts'
import { RELEASED_FIXTURES_DIR, unpackReleaseFixture } from './unpack.ts'

const RELEASES = [
  { commit: '0d90f54', level: 1, api: readReleasedApiSchemas('0d90f54') },
  { commit: '3312bca9', level: 2, api: readReleasedApiSchemas('3312bca9') },
]

/** Reads the data of server-sent events until `isLast` matches one. */
const readEvents = async (stream: Readable, isLast: (data: string) => boolean): Promise<string[]> => {
  let text = ''
  for await (const piece of stream) {
    text += String(piece)
    const events = [...text.matchAll(/^data: (.*)\n\n/gm)].map(([, data = '']) => data)
    if (events.some(isLast)) return events
  }
  throw new Error(`the stream has ended: ${text}`)
}

describe.each(RELEASES)('an installation that was upgraded from $commit', ({ commit, level }) => {
  const fixture = {} as { root: string; coordinator: TestCoordinator; token: string; host: string }
  const get = (path: string, headers = {}): ReturnType<typeof callApi> =>
    callApi(fixture.coordinator, `GET ${path}`, {
      token: fixture.token,
      headers: { host: fixture.host, ...headers },
    })

  beforeAll(async () => {
    const { at } = JSON.parse(readFileSync(join(RELEASED_FIXTURES_DIR, commit, 'answers.json'), 'utf8')) as {
      at: number
    }
    fixture.root = unpackReleaseFixture(commit, 'coordinator-home.tar.gz')
    // Start a few days later, so there are findings with codes that the release didn't have.
    const clock = createTestClock(at + 3 * 86_400_000)
    fixture.coordinator = await startTestCoordinator({ root: join(fixture.root, 'coordinator'), clock })
    fixture.token = await fixture.coordinator.token('admin')
    fixture.host = new URL(fixture.coordinator.context.settings.advertise[0] ?? '').host
    await fixture.coordinator.plan()
  })
  afterAll(() =>
    fixture.coordinator.stop().finally(() => rmSync(fixture.root, { recursive: true, force: true })),
  )

  it(`after an upgrade, the default API level and each host's capability level are still ${String(level)}`, async () => {
    expect((await get('/api/v1/api-level')).json).toEqual({ newest: 3, default: level, tokens: [] })
    const hosts = [...fixture.coordinator.context.state.hosts.values()].filter(
      ({ state }) => state === 'active',
    )
    expect(new Set(hosts.map(({ capability }) => capability))).toEqual(new Set([level]))
  })

  it.each(RELEASES)('responses at API level $level match the openapi.json of $commit', async (client) => {
    const headers = client.level === level ? {} : { 'drover-api-level': String(client.level) }
    const { state } = fixture.coordinator.context
    const { faults, servedShare } = await checkGetRoutes(client.api, state, (path) => get(path, headers))
    expect(faults).toEqual([])
    expect(servedShare).toBeGreaterThan(0.7)
  })
})

describe.each(RELEASES)('a client from release $commit against a new installation', ({ level, api }) => {
  const site = useSite()
  const headers = { 'drover-api-level': String(level) }
  const post = (path: string, body?: object): ReturnType<typeof callApi> =>
    callApi(site.coordinator, `POST /api/v1/${path}`, { token: site.admin, headers, body })
  const follow = async (url: string): Promise<Readable> => {
    const all = { ...headers, host: '10.0.0.1:8443', authorization: `Bearer ${site.admin}` }
    return (await site.coordinator.app.inject({ url, headers: all, payloadAsStream: true })).stream()
  }

  it('a client from an older release can read a plan, a paused run, an error and the event stream', async () => {
    const plan = await post('clusters/home/forecast', { spec: SMALL_SPEC })
    expect(schemaErrors(api.schema('Forecast'), plan.text)).toEqual([])
    const run = await post(`forecasts/${String(plan.json['id'])}/approve`, { hash: plan.json['hash'] })
    await site.coordinator.plan()
    const path = `runs/${String(run.json['id'])}`
    await post(`${path}/pause`)
    const paused = await callApi(site.coordinator, `GET /api/v1/${path}`, { token: site.admin, headers })
    expect(schemaErrors(api.schema('Run'), paused.text)).toEqual([])
    expect(paused.json['state']).toBe(level === 1 ? 'asking' : 'paused')
    const gone = await callApi(site.coordinator, 'GET /api/v1/live/changes?after=99999', {
      token: site.admin,
      headers,
    })
    expect([gone.status, schemaErrors(api.schema('Problem'), gone.text)]).toEqual([410, []])

    await callApi(site.coordinator, 'PUT /api/v1/api-level', { token: site.admin, body: { level: 3 } })
    const events = await readEvents(await follow('/api/v1/events?after=0'), (data) =>
      data.includes('api-level.set'),
    )
    const event = api.schema('Event')
    expect(events.flatMap((data) => schemaErrors(event, data))).toEqual([])
    expect(events.at(-1)).toContain('admin-person set the default API level to 3')
  })

  it.runIf(level === 2)('a client at API level 2 can read the stream of cluster status changes', async () => {
    const { json } = await callApi(site.coordinator, 'GET /api/v1/live', { token: site.admin, headers })
    const stream = await follow(`/api/v1/live/changes?after=${String(json['seq'])}`)
    await site.startRun()
    await site.coordinator.plan()
    const changes = await readEvents(stream, (data) => data.includes('"reason"'))
    const clusters = changes.flatMap((data) => (JSON.parse(data) as { clusters?: unknown[] }).clusters ?? [])
    expect(clusters.flatMap((one) => schemaErrors(api.schema('LiveCluster'), JSON.stringify(one)))).toEqual(
      [],
    )
  })
})
