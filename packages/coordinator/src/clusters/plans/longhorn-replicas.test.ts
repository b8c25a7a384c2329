import { type HostTraits, MAX_LONGHORN_GROUPS, STEPS } from '@drover/protocol'
import { SMALL_SPEC, advanceOneSecond } from '@drover/test/kit/coordinator/drive.ts'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { maintenanceSiteOf } from '@drover/test/kit/coordinator/maintenance-site.ts'
import { scriptedInventoryOf } from '@drover/test/kit/coordinator/scripted-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { beforeEach, expect, it } from 'vitest'

const fixture = useSite()
const WITHOUT_AGENTS = SMALL_SPEC.replace('agents: { select: { role: worker } }\n', '')
const longhornVolumes = [
  { nodes: ['node-2'], count: 2, names: ['shop/db', 'shop/files'] },
  { nodes: ['node-1', 'node-2'], count: 1, names: ['shop/safe'] },
]

const reportVolumes = async (groups: NonNullable<HostTraits['longhornVolumes']>): Promise<void> => {
  const { hub, handlers } = fixture.coordinator
  const [server] = fixture.site.hosts
  const session = hub.session(server.id)
  const { state } = scriptedInventoryOf(server)
  if (session === undefined || state === undefined) throw new Error('the server is not connected')
  const sections = { state: { ...state, traits: { longhornVolumes: groups } } }
  await handlers.inventory(session, { ageMs: { state: 0 }, sections }, { id: 'i', waitedMs: 0 })
  await advanceOneSecond(fixture.coordinator, fixture.site)
}

beforeEach(async () => {
  await fixture.startRun()
  await fixture.until('done')
  await reportVolumes(longhornVolumes)
})

const refreshes = (host: 0 | 1 = 0): number =>
  (fixture.coordinator.hub.sent.get(fixture.site.hosts[host].id) ?? []).filter(
    ({ t }) => t === 'inventory.refresh',
  ).length

it('a plan names the Longhorn volumes whose last healthy replica is on a host that leaves', async () => {
  const before = refreshes()
  expect((await fixture.forecast()).text).not.toContain('finding.longhorn')
  expect(refreshes()).toBe(before)
  const { text } = await fixture.forecast(WITHOUT_AGENTS)
  expect(text).toMatch(/finding\.longhorn-evicts[^}]*shop\/db, shop\/files/)
  expect(text).not.toContain('shop/safe')
  expect(refreshes(), 'the server is asked where the replicas are now').toBe(before + 1)
})

it('a plan says when a full report may have left out the last replicas of a host that leaves', async () => {
  const unchecked = "the replicas of all Longhorn's volumes"
  expect((await fixture.forecast(WITHOUT_AGENTS)).text).not.toContain(unchecked)
  await reportVolumes(
    Array.from({ length: MAX_LONGHORN_GROUPS }, (_, at) => ({
      nodes: [`other-${String(at)}`],
      count: 1,
      names: [],
    })),
  )
  expect((await fixture.forecast(WITHOUT_AGENTS)).text).toContain(unchecked)
})

it.each([{ cordoned: true }, { ready: false }])(
  'the removal of a connected host with last replicas is refused while its Node is %j',
  async (node) => {
    Object.assign(fixture.site.nodes['node-2'] ?? {}, node)
    await advanceOneSecond(fixture.coordinator, fixture.site)
    const plan = await fixture.forecast(WITHOUT_AGENTS)
    expect(plan.text).toMatch(/finding\.longhorn-loses[^}]*shop\/db, shop\/files/)
    expect((await fixture.approve(plan)).status).toBe(422)

    Object.assign(fixture.site.nodes['node-2'] ?? {}, { cordoned: false, ready: true })
    await advanceOneSecond(fixture.coordinator, fixture.site)
    await fixture.approve(await fixture.forecast(WITHOUT_AGENTS))
    const { pass } = maintenanceSiteOf(fixture)
    for (let second = 0; second < 20; second += 1) await pass()
    expect(fixture.ledger()).toEqual(expect.arrayContaining(['node-1 node.drain', 'node-2 k3s.uninstall']))
  },
)

it('a drain blocked by a last Longhorn replica needs attention, without offering to force it', async () => {
  const message = 'node-2 has the last healthy Longhorn replica of shop/db'
  fixture.site.hosts[0].script = ({ kind }) =>
    kind === 'node.drain' ? { code: 'node.last-replica', message } : null
  const { json } = await fixture.approve(await fixture.forecast(WITHOUT_AGENTS))
  await fixture.until('asking')
  const run = await callApi(fixture.coordinator, `GET /api/v1/runs/${String(json['id'])}`, {
    token: fixture.admin,
  })
  expect(run.text).toContain(message)
  expect(run.text).not.toMatch(/force-drain|drain-held/)
  expect(fixture.ledger()).not.toContain('node-2 k3s.uninstall')
})

it("a server can download Longhorn's manifest with fewer replicas while the removal's run is still open", async () => {
  const { coordinator, site } = fixture
  await fixture.approve(await fixture.forecast(`${WITHOUT_AGENTS}addons: [longhorn]\n`))
  const { pass } = maintenanceSiteOf(fixture)
  for (let second = 0; second < 20; second += 1) await pass()
  expect(fixture.ledger()).toContain('node-2 k3s.uninstall')
  expect(coordinator.context.state.runs.get('home')?.endedAt).toBeNull()
  const write = site.hosts[0].ledger.findLast(({ kind }) => kind === 'manifests.set')
  const [{ name, sha256 } = { name: '', sha256: '' }] = STEPS['manifests.set'].params.parse(
    write?.params,
  ).files
  const { status, text } = await callApi(coordinator, `GET /artifacts/sha256/${sha256}`)
  expect([status, text]).toEqual([200, expect.stringContaining('defaultClassReplicaCount: 1')])
  const report = { sha256, changed: false, applied: true, ready: true, said: null }
  Object.assign(coordinator.context.state.hosts.get(site.hosts[0].id)?.facts?.value.facts ?? {}, {
    manifests: { [name]: report },
  })
  const { json } = await callApi(coordinator, 'GET /api/v1/clusters/home', { token: fixture.admin })
  expect(json['addons'], 'the status compares with the same manifest').toMatchObject([{ applied: true }])
})

it('a plan asks a host that would leave which local volumes it has now', async () => {
  const before = refreshes(1)
  await fixture.forecast(WITHOUT_AGENTS)
  expect(refreshes(1)).toBe(before + 1)
})
