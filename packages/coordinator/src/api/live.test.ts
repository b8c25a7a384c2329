import type { IncomingMessage } from 'node:http'
import { get } from 'node:https'
import type { AddressInfo } from 'node:net'
import { type Live, say, SHAPES } from '@drover/protocol'
import { applyChange, changesIn } from '@drover/protocol/say'
import { call } from '@drover/test/kit/coordinator/call.ts'
import { enrolLarge, LARGE, step } from '@drover/test/kit/coordinator/drive.ts'
import { cutHost, enrolHost, makeScriptedHost } from '@drover/test/kit/coordinator/scripted-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it, onTestFinished } from 'vitest'
import { patchWorld } from '../world/patch-world.ts'

const world = useSite(enrolLarge)
const read = async (token = world.admin): Promise<Live> =>
  SHAPES['live.read'].answer.parse((await call(world.coordinator, 'GET /api/v1/live', { token })).json)
const bringUp = async (): Promise<void> => {
  await world.approve(await world.forecast(LARGE))
  await world.until('done')
}

/** Maintains an overview using only the change stream. */
const follow = async (first: Live, token: string): Promise<{ live: Live | null }> => {
  const { app } = world.coordinator
  await app.listen({ host: '127.0.0.1', port: 0 })
  const url = `https://127.0.0.1:${String((app.server.address() as AddressInfo).port)}/api/v1/live/changes?after=${String(first.seq)}`
  const stream = await new Promise<IncomingMessage>((resolve) =>
    get(url, { rejectUnauthorized: false, headers: { authorization: `Bearer ${token}` } }, resolve),
  )
  onTestFinished(() => void stream.destroy())
  const seen: { live: Live | null } = { live: first }
  const apply = async (): Promise<void> => {
    for await (const change of changesIn(stream.setEncoding('utf8')))
      seen.live = seen.live && applyChange(seen.live, change)
  }
  apply().catch(() => undefined)
  return seen
}
const content = (live: Live | null): unknown => live && [live.clusters, live.hosts]

it('applying the streamed changes, including missed ones, gives the same overview as a fresh read', async () => {
  const first = await read()
  await world.approve(await world.forecast(LARGE))
  await step(world.coordinator, world.site)
  expect((await read()).clusters).toMatchObject([
    { run: { state: 'running', planned: expect.any(Number) as number } },
  ])
  const seen = await follow(first, world.admin)
  await world.until('done')
  await expect
    .poll(() => seen.live?.clusters)
    .toMatchObject([{ run: null, votes: { of: 3, up: 3, needed: 2 } }])
  const last = content(await read())
  await expect.poll(() => content(seen.live)).toEqual(last)
})

it("the overview doesn't change when only time passes", async () => {
  await bringUp()
  await step(world.coordinator, world.site)
  const { seq } = await read()
  await step(world.coordinator, world.site)
  expect((await read()).seq).toBe(seq)
})

it('hides other hosts from a cluster-scoped token', async () => {
  await bringUp()
  const token = await world.coordinator.token('viewer', { cluster: 'home' })
  const seen = await follow(await read(token), token)
  await enrolHost(world.coordinator, makeScriptedHost({ name: 'other', ip: '10.0.0.99' }))
  for (const host of world.site.hosts.slice(1, 2)) await cutHost(world.coordinator, host)
  await expect
    .poll(() => seen.live?.hosts.map(({ silentSince }) => silentSince !== null))
    .toEqual([false, true, false, false])
  expect((await read(token)).hosts).toHaveLength(4)
})

it('makes a cluster-scoped token reload the overview when a host has left its cluster', async () => {
  await bringUp()
  const token = await world.coordinator.token('viewer', { cluster: 'home' })
  const { seq } = await read(token)
  const { world: stored } = world.coordinator.context
  patchWorld(stored, { deletedClusters: ['home'] })
  expect(
    (await call(world.coordinator, `GET /api/v1/live/changes?after=${String(seq)}`, { token })).status,
  ).toBe(410)
})

it('rejects resuming from an unknown sequence number', async () => {
  expect(
    (await call(world.coordinator, 'GET /api/v1/live/changes?after=7', { token: world.admin })).json['code'],
  ).toBe('live.gone')
})

it("doesn't report a cluster as matching its spec when its round is missing or has a fatal finding", async () => {
  await bringUp()
  await step(world.coordinator, world.site)
  const differs = async (): Promise<unknown> => (await read()).clusters[0]?.differs
  expect(await differs()).toEqual([])
  const { plans } = world.coordinator.context.world
  plans.delete('home')
  expect(await differs()).toBeNull()
  const said = say('finding.no-plan', { cluster: 'home', message: 'a bug' })
  plans.set('home', { actions: [], waits: [], findings: [{ level: 'fatal', said, on: [] }] })
  expect(await differs()).toBeNull()
})
