import { NEXT_CURSOR_HEADER, type Overview } from '@drover/protocol'
import { runCliAgainst } from '@drover/test/kit/cli/connected-io.ts'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { disconnectHost, enrolHost, makeScriptedHost } from '@drover/test/kit/coordinator/scripted-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { beforeEach, expect, it } from 'vitest'
import { applyChanges } from '../../fleet/state/apply-changes.ts'
import { hostByName } from '../../fleet/state/queries.ts'

const fixture = useSite()

const get = (path: string, token = fixture.admin) =>
  callApi(fixture.coordinator, `GET /api/v1/${path}`, { token })
const pageOf = async (path: string, token?: string) => {
  const { text, headers } = await get(path, token)
  const names = (JSON.parse(text) as { name: string }[]).map(({ name }) => name).join(' ')
  return { names, cursor: headers[NEXT_CURSOR_HEADER] as string | undefined }
}
const enrol = async (name: string) => {
  const host = makeScriptedHost({ name, ip: `10.0.9.${String(name.codePointAt(0))}` })
  await enrolHost(fixture.coordinator, host)
  return host
}
const remove = (name: string) =>
  callApi(fixture.coordinator, `DELETE /api/v1/hosts/${name}`, { token: fixture.admin })

beforeEach(async () => {
  await fixture.startRun()
  await fixture.until('done')
  await enrol('z')
  await disconnectHost(fixture.coordinator, await enrol('b'))
  await enrol('a')
  const { state } = fixture.coordinator.context
  applyChanges(state, {
    hosts: ['z', 'node-2'].map((name) => ({ ...hostByName(state, name), labels: { zone: name } })),
  })
})

it.each([
  ['hosts', 'node-1 node-2 z b a'],
  ['hosts?limit=3', 'node-1 node-2 z'],
  ['hosts?name=a,z,a,nobody', 'a z'],
  ['hosts?cluster=home', 'node-1 node-2'],
  ['hosts?cluster=home&name=a,node-2', 'node-2'],
  ['hosts?selector=zone,zone!%3Dz', 'node-2'],
  ['hosts?health=unhealthy&name=a,b,z', 'b'],
  ['hosts?health=healthy&name=b,z,a&limit=1', 'z'],
  ['hosts?pageSize=5', 'a b node-1 node-2 z'],
  ['clusters?name=home,other', 'home'],
  ['clusters?name=other', ''],
])('%s lists %j', async (path, names) => {
  expect(await pageOf(path)).toEqual({ names, cursor: undefined })
})

it.each(['hosts', 'runs', 'forecasts', 'retention', 'backup-status', 'live', 'log', 'usage'])(
  "%s refuses a cluster that doesn't exist",
  async (path) => {
    expect((await get(`${path}?cluster=home`)).status).toBe(200)
    const { status, text } = await get(`${path}?cluster=hmoe`)
    expect([status, text]).toEqual([404, expect.stringContaining('there is no cluster called hmoe')])
  },
)

it('a member that goes offline is unhealthy, and so is its cluster', async () => {
  expect((await pageOf('hosts?cluster=home&health=healthy')).names).toBe('node-1 node-2')
  await disconnectHost(fixture.coordinator, fixture.site.hosts[1])
  fixture.coordinator.clock.advance(2000)
  expect((await pageOf('hosts?cluster=home&health=unhealthy')).names).toBe('node-2')
  expect((await pageOf('clusters?health=unhealthy')).names).toBe('home')
  expect((await pageOf('clusters?health=healthy')).names).toBe('')
  const { out } = await runCliAgainst(
    { ...fixture, token: fixture.admin },
    'get hosts --health unhealthy -o name'.split(' '),
  )
  expect(out.split(/\s+/).filter(Boolean).toSorted()).toEqual(['b', 'node-2'])
})

it('hosts that come and go between two pages are never listed twice, and the others are not skipped', async () => {
  const first = await pageOf('hosts?pageSize=2')
  for (const name of ['a', 'b']) await remove(name)
  for (const name of ['a', 'c']) await enrol(name)
  const second = await pageOf(`hosts?pageSize=2&cursor=${first.cursor ?? ''}`)
  const third = await pageOf(`hosts?pageSize=2&cursor=${second.cursor ?? ''}`)
  expect([first.names, second.names, third]).toEqual([
    'a b',
    'c node-1',
    { names: 'node-2 z', cursor: undefined },
  ])
})

it("pages of a token for one cluster are full, and reveal no other host's name", async () => {
  const token = await fixture.coordinator.token('viewer', { cluster: 'home' })
  const first = await pageOf('hosts?pageSize=1', token)
  const second = await pageOf(`hosts?pageSize=1&cursor=${first.cursor ?? ''}`, token)
  expect([first.names, second]).toEqual(['node-1', { names: 'node-2', cursor: undefined }])
  expect((await pageOf('hosts?name=a,z', token)).names).toBe('')
})

it('a cursor is refused if it is forged, of another list or filter, or stale', async () => {
  const { cursor = '' } = await pageOf('hosts?pageSize=2')
  for (const path of [
    'hosts?cursor=',
    `hosts?cursor=${cursor.replace(/b$/, 'a')}`,
    `hosts?cursor=9${cursor}`,
    `hosts?cursor=${cursor}&cluster=home`,
    `clusters?cursor=${cursor}`,
  ])
    expect([path, (await get(path)).json]).toMatchObject([path, { code: 'list.cursor' }])
  fixture.coordinator.clock.advance(901_000)
  expect((await get(`hosts?cursor=${cursor}`)).json).toMatchObject({
    message: 'the cursor is older than 15 minutes',
  })
})

it.each([
  ['hosts?colour=red', 'this route has limit, name, health'],
  ['clusters?selector=a', 'no query parameter'],
  ['hosts?health=ok', 'healthy'],
  ['hosts?selector=a%20b', "isn't a label selector"],
  ['hosts?pageSize=1001', 'from 1 to 1000'],
  ['hosts?name=a,', 'separated by commas'],
  ['hosts?pageSize=1&limit=1', 'either limit'],
])('%s is refused', async (path, hint) => {
  const { status, text } = await get(path)
  expect([status, text]).toEqual([400, expect.stringContaining(hint)])
})

it("a cluster's overview has the same entries as the complete one, and none for another cluster's token", async () => {
  const all = (await get('live')).json as Overview
  const own = (await get('live?cluster=home')).json as Overview
  expect(own).toMatchObject({
    clusters: all.clusters,
    hosts: all.hosts.filter(({ cluster }) => cluster === 'home'),
  })
  const token = await fixture.coordinator.token('viewer', { cluster: 'other' })
  expect((await get('live?cluster=home', token)).status).toBe(404)
})
