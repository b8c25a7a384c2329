import type { HostTraits } from '@drover/protocol'
import { SMALL, step } from '@drover/test/kit/coordinator/drive.ts'
import { call } from '@drover/test/kit/coordinator/call.ts'
import { inventoryOf } from '@drover/test/kit/coordinator/scripted-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { beforeEach, expect, it } from 'vitest'

const world = useSite()
const ALONE = SMALL.replace('agents: { select: { role: worker } }\n', '')
const longhornVolumes: HostTraits['longhornVolumes'] = [
  { nodes: ['node-2'], count: 2, names: ['shop/db', 'shop/files'] },
  { nodes: ['node-1', 'node-2'], count: 1, names: ['shop/safe'] },
]

beforeEach(async () => {
  await world.begin()
  await world.until('done')
  const { hub, handlers } = world.coordinator
  const [server] = world.site.hosts
  const [session, { state }] = [hub.session(server.id), inventoryOf(server)]
  if (session === undefined || state === undefined) throw new Error('the server is not connected')
  const sections = { state: { ...state, traits: { longhornVolumes } } }
  await handlers.inventory(session, { ageMs: { state: 0 }, sections }, { id: 'i', waitedMs: 0 })
  await step(world.coordinator, world.site)
})

const refreshes = (): number =>
  (world.coordinator.hub.sent.get(world.site.hosts[0].id) ?? []).filter(({ t }) => t === 'inventory.refresh')
    .length

it('a plan names the Longhorn volumes whose last healthy replica is on a host that leaves', async () => {
  const before = refreshes()
  expect((await world.forecast()).text).not.toContain('finding.longhorn')
  expect(refreshes()).toBe(before)
  const { text } = await world.forecast(ALONE)
  expect(text).toMatch(/finding\.longhorn-evicts[^}]*shop\/db, shop\/files/)
  expect(text).not.toContain('shop/safe')
  expect(refreshes(), 'the server is asked where the replicas are now').toBe(before + 1)
})

it("a plan warns that Longhorn volumes will be lost when the leaving host isn't drained", async () => {
  Object.assign(world.site.nodes['node-2'] ?? {}, { cordoned: true })
  await step(world.coordinator, world.site)
  expect((await world.forecast(ALONE)).text).toMatch(/finding\.longhorn-loses[^}]*shop\/db, shop\/files/)
})

it('a drain blocked by a last Longhorn replica needs attention, without offering to force it', async () => {
  const message = 'node-2 has the last healthy Longhorn replica of shop/db'
  world.site.hosts[0].script = ({ kind }) =>
    kind === 'node.drain' ? { code: 'node.last-replica', message } : null
  const { json } = await world.approve(await world.forecast(ALONE))
  await world.until('asking')
  const run = await call(world.coordinator, `GET /api/v1/runs/${String(json['id'])}`, { token: world.admin })
  expect(run.text).toContain(message)
  expect(run.text).not.toMatch(/force-drain|drain-held/)
  expect(world.ledger()).not.toContain('node-2 k3s.uninstall')
})
