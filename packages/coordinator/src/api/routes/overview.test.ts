import type { IncomingMessage } from 'node:http'
import { get } from 'node:https'
import type { AddressInfo } from 'node:net'
import { type Overview, createMessage, ROUTES } from '@drover/protocol'
import { applyOverviewChange, parseOverviewChanges } from '@drover/protocol/summary'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import {
  enrolThreeServersAndWorker,
  LARGE_SPEC,
  advanceOneSecond,
} from '@drover/test/kit/coordinator/drive.ts'
import { disconnectHost, enrolHost, makeScriptedHost } from '@drover/test/kit/coordinator/scripted-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it, onTestFinished } from 'vitest'
import { applyChanges } from '../../fleet/state/apply-changes.ts'

const fixture = useSite(enrolThreeServersAndWorker)
const read = async (token = fixture.admin): Promise<Overview> =>
  ROUTES['live.read'].response.parse((await callApi(fixture.coordinator, 'GET /api/v1/live', { token })).json)
const bringUp = async (): Promise<void> => {
  await fixture.approve(await fixture.forecast(LARGE_SPEC))
  await fixture.until('done')
}

/** Maintains an overview using only the change stream. */
const follow = async (first: Overview, token: string): Promise<{ live: Overview | null }> => {
  const { app } = fixture.coordinator
  await app.listen({ host: '127.0.0.1', port: 0 })
  const url = `https://127.0.0.1:${String((app.server.address() as AddressInfo).port)}/api/v1/live/changes?after=${String(first.seq)}`
  const stream = await new Promise<IncomingMessage>((resolve) =>
    get(url, { rejectUnauthorized: false, headers: { authorization: `Bearer ${token}` } }, resolve),
  )
  onTestFinished(() => void stream.destroy())
  const seen: { live: Overview | null } = { live: first }
  const apply = async (): Promise<void> => {
    for await (const change of parseOverviewChanges(stream.setEncoding('utf8')))
      seen.live = seen.live && applyOverviewChange(seen.live, change)
  }
  apply().catch(() => undefined)
  return seen
}
const content = (live: Overview | null): unknown => live && [live.clusters, live.hosts]

it('applying the streamed changes, including missed ones, gives the same overview as a fresh read', async () => {
  const first = await read()
  await fixture.approve(await fixture.forecast(LARGE_SPEC))
  await advanceOneSecond(fixture.coordinator, fixture.site)
  expect((await read()).clusters).toMatchObject([
    { run: { state: 'running', planned: expect.any(Number) as number } },
  ])
  const seen = await follow(first, fixture.admin)
  await fixture.until('done')
  await expect
    .poll(() => seen.live?.clusters)
    .toMatchObject([{ run: null, votes: { of: 3, up: 3, needed: 2 } }])
  // Unlike `json`, the response's text has the text of each message, as the stream does.
  const { text } = await callApi(fixture.coordinator, 'GET /api/v1/live', { token: fixture.admin })
  const last = content(JSON.parse(text) as Overview)
  await expect.poll(() => content(seen.live)).toEqual(last)
})

it("the overview doesn't change when only time passes", async () => {
  await bringUp()
  await advanceOneSecond(fixture.coordinator, fixture.site)
  const { seq } = await read()
  await advanceOneSecond(fixture.coordinator, fixture.site)
  expect((await read()).seq).toBe(seq)
})

it('the live overview shows a cluster-scoped token only the hosts of its cluster', async () => {
  await bringUp()
  const token = await fixture.coordinator.token('viewer', { cluster: 'home' })
  const seen = await follow(await read(token), token)
  await enrolHost(fixture.coordinator, makeScriptedHost({ name: 'other', ip: '10.0.0.99' }))
  for (const host of fixture.site.hosts.slice(1, 2)) await disconnectHost(fixture.coordinator, host)
  await expect
    .poll(() => seen.live?.hosts.map(({ silentSince }) => silentSince !== null))
    .toEqual([false, true, false, false])
  expect((await read(token)).hosts).toHaveLength(4)
})

it('a cluster-scoped token gets 410 and must reload the overview after a host leaves its cluster', async () => {
  await bringUp()
  const token = await fixture.coordinator.token('viewer', { cluster: 'home' })
  const { seq } = await read(token)
  const { state: stored } = fixture.coordinator.context
  applyChanges(stored, { deletedClusters: ['home'] })
  expect(
    (await callApi(fixture.coordinator, `GET /api/v1/live/changes?after=${String(seq)}`, { token })).status,
  ).toBe(410)
})

it('the overview stream rejects resuming from an unknown sequence number', async () => {
  expect(
    (await callApi(fixture.coordinator, 'GET /api/v1/live/changes?after=7', { token: fixture.admin })).json[
      'code'
    ],
  ).toBe('live.gone')
})

it("the overview reports drift from the spec as unknown when the planner hasn't run or has failed", async () => {
  await bringUp()
  await advanceOneSecond(fixture.coordinator, fixture.site)
  const differs = async (): Promise<unknown> => (await read()).clusters[0]?.differs
  expect(await differs()).toEqual([])
  const { plans } = fixture.coordinator.context.state
  plans.delete('home')
  expect(await differs()).toBeNull()
  const message = createMessage('finding.no-plan', { cluster: 'home', message: 'a bug' })
  plans.set('home', { actions: [], waits: [], findings: [{ level: 'fatal', said: message, on: [] }] })
  expect(await differs()).toBeNull()
})
