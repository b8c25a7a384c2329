// What a recovery does with the claims of a lost agent.
import { restoredFolderOf } from '@drover/protocol/volumes'
import { beforeEach, expect, it } from 'vitest'
import { runCliAgainst } from '../../kit/cli/connected-io.ts'
import { enableInspections } from '../../kit/coordinator/inspecting-host.ts'
import { disconnectHost, reportInventory } from '../../kit/coordinator/scripted-host.ts'
import { buildClaim, useVolumeSite } from '../../kit/coordinator/volume-site.ts'
import type { Order, StepParams } from '@drover/protocol'

const site = useVolumeSite()
const { fixture } = site
const nodeOf = (name: string) => site.claims.get(`shop/${name}`).volume.local.node

const pass = async (seconds: number) => {
  let rounds = 0
  fixture.coordinator.clock.advance(seconds * 1000)
  await site.runUntil(() => (rounds += 1) > 2)
}

const drover = async (line: string) => {
  const token = await fixture.coordinator.token('admin')
  const { code, out, err } = await runCliAgainst(
    { ...fixture, token, onSleep: () => pass(4) },
    line.split(' '),
  )
  return { code, text: `${out}${err}` }
}

const loseAgent = async (settings: string) => {
  await site.apply(`volumeBackups: ${settings}`)
  await site.runUntil(async () => (await site.volume()).state === 'saved')
  await site.awaitIdle()
  const [server, agent] = fixture.site.hosts
  await disconnectHost(fixture.coordinator, agent)
  Object.assign(fixture.site, { hosts: [server] })
  fixture.site.nodes['node-2'].ready = false
  for (let times = 0; times < 10; times += 1) await pass(10)
  await reportInventory(fixture.coordinator, server)
}

beforeEach(() => {
  site.setClaim(buildClaim('cache'))
  site.before = (order: Order) => {
    if (order.kind !== 'volume.bind') return
    const params = order.params as StepParams<'volume.bind'>
    const local = { node: params.node, path: restoredFolderOf(params) }
    const volume = { name: params.volume, local, restore: 'complete' }
    site.claims.set(
      `shop/${params.claim.name}`,
      buildClaim(params.claim.name, { uid: params.volume, volume }),
    )
  }
})

it('--yes alone starts no claim empty, and the printed command does', async () => {
  await loseAgent('{ exclude: [shop/cache] }')
  const { code, text } = await drover('replace host node-2 --yes --wait')
  expect([code, nodeOf('data'), nodeOf('cache')]).toEqual([3, 'node-1', 'node-2'])
  expect(await site.findings()).toContain('asks finding.volumes-to-start-empty')

  const [, command] = /Next: drover (volume .*)/.exec(text)
  expect([(await drover(`${command} --yes --wait`)).code, nodeOf('cache')]).toEqual([0, 'node-1'])
  expect((await drover('volume restore home shop/data --empty --yes')).text).toContain("isn't lost")
})

it('--start-empty gives the claim without a backup an empty volume', async () => {
  await loseAgent('{ exclude: [shop/cache] }')
  const { code, text } = await drover('replace host node-2 --start-empty --yes --wait')
  expect([code, nodeOf('data'), nodeOf('cache')]).toEqual([0, 'node-1', 'node-1'])
  expect(text).toMatch(/shop\/cache has started empty on node-1[^]*shop\/data is restored on node-1/)
})

it('--without-backup starts a replica empty, although it has a backup', async () => {
  await loseAgent('true')
  const replace = (claim: string) => drover(`replace host node-2 --without-backup ${claim} --yes --wait`)
  expect((await replace('shop/cahce')).text).toContain("shop/cahce isn't a lost claim of this plan")
  const { code, text } = await replace('shop/cache')
  expect([code, nodeOf('data'), nodeOf('cache')]).toEqual([0, 'node-1', 'node-1'])
  expect(text).toMatch(/shop\/cache has started empty on node-1[^]*shop\/data is restored on node-1/)
})

it("one claim's failure doesn't hold up the other, and the same command continues", async () => {
  await loseAgent('true')
  const [server] = fixture.site.hosts
  server.script = ({ kind, params }: Order) =>
    kind === 'volume.restore' && JSON.stringify(params).includes('cache') ? { code: 'step.space' } : null
  const { code, text } = await drover('replace host node-2 --yes --wait')
  expect([code, nodeOf('data'), nodeOf('cache')]).toEqual([3, 'node-1', 'node-2'])
  expect(text).toContain("shop/cache isn't restored yet")

  server.script = () => null
  expect([(await drover('replace host node-2 --yes --wait')).code, nodeOf('cache')]).toEqual([0, 'node-1'])
})

it('a script that restores the lost volumes after the replacement still succeeds', async () => {
  await loseAgent('true')
  const codes = []
  for (const line of ['replace host node-2', 'volume restore home --lost'])
    codes.push((await drover(`${line} --yes --wait`)).code)
  expect([codes, fixture.ledger().filter((line) => line.endsWith('volume.bind')).length]).toEqual([[0, 0], 2])
})

it("a recovery fails if a workload doesn't run afterwards", async () => {
  await loseAgent('true')
  enableInspections(fixture.coordinator, fixture.site.hosts[0].id, (topic, params) => {
    if (topic === 'unready-workloads') return { names: ['Deployment blog/web'] }
    return site.inspect('node-1', topic, params)
  })
  const { code, text } = await drover('replace host node-2 --yes --wait')
  expect([code, nodeOf('data')]).toEqual([1, 'node-1'])
  expect(text).toContain("after 10 min Deployment blog/web doesn't run")
})

it('volume restore --lost names the lost claim that has no backup, and exits with 3', async () => {
  site.claims.delete('shop/cache')
  await site.apply('volumeBackups: true')
  await site.runUntil(async () => (await site.volume()).state === 'saved')
  for (const name of ['data', 'cache']) {
    const { volume } = buildClaim(name)
    site.setClaim(buildClaim(name, { volume: { ...volume, local: { ...volume.local, node: 'gone' } } }))
  }
  await pass(1)
  const { code, text } = await drover('volume restore home --lost --yes --wait')
  expect([code, nodeOf('data'), nodeOf('cache')]).toEqual([3, expect.stringMatching(/^node-/), 'gone'])
  expect(text).toMatch(/doesn't bring everything back[^]*drover volume restore home shop\/cache --empty/)
})

it.each([
  ['only on the lost host', ['node-2'], ['volume.mount', 'volume.restore', 'volume.unmount', 'volume.bind']],
  ['also on a remaining host', ['node-1', 'node-2'], []],
  ['outside the cluster', undefined, []],
])('a CSI claim whose storage was %s gets these steps: %j', async (_where, dataNodes, steps) => {
  await loseAgent('true')
  const volume = { name: 'pvc-csi', local: null, mount: { isShared: false, pod: null }, restore: null }
  site.setClaim(buildClaim('cache', { volume: { ...volume, ...(dataNodes && { dataNodes }) } }))
  const [server] = fixture.site.hosts
  const isOfCache = ({ kind, params }: Order) =>
    kind.startsWith('volume.') && JSON.stringify(params).includes('"cache"')
  site.fakes = isOfCache
  const { code, text } = await drover('replace host node-2 --yes --wait')
  const own = server.ledger.filter((order) => isOfCache(order) && order.kind !== 'volume.backup')
  expect([code, own.map(({ kind }) => kind)]).toEqual([0, steps])
  expect(own.filter(({ kind }) => kind === 'volume.bind')).toMatchObject(
    steps.slice(3).map(() => ({ params: { provisioned: true } })),
  )
  expect(text.includes('shop/cache loses the writes since')).toBe(steps.length > 0)
})
