import { startTestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { connectAllHosts } from '@drover/test/kit/coordinator/drive.ts'
import { reportFacts } from '@drover/test/kit/coordinator/scripted-host.ts'
import { failing, useHealth } from '@drover/test/kit/coordinator/use-health.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { beforeEach, expect, it } from 'vitest'

const fixture = useSite()
const { api, alerts, host, list, pass, summaries } = useHealth(fixture)
const PATH = '/api/v1/clusters/home/conditions'

beforeEach(async () => {
  await fixture.startRun()
  await fixture.until('done')
  await pass()
})

it('a mute silences one host until it ends, survives a restart, and leaves the cluster unhealthy', async () => {
  const faults = async (): Promise<readonly string[]> =>
    (await api('GET /metrics')).text.split('\n').filter((line) => line.startsWith('drover_cluster_faults'))
  host('node-2').health = { boot: failing('RestartPending') }
  await pass()
  expect(await faults()).toEqual([
    'drover_cluster_faults{cluster="home",condition="StartsAtBoot",reason="RestartPending"} 1',
  ])
  const until = fixture.coordinator.clock.now() + 600_000
  await api(`PUT ${PATH}/StartsAtBoot/mute`, { host: 'node-2', reason: 'a test rig', until })
  expect((await api('GET /api/v1/audit')).text).toContain(
    JSON.stringify('home/StartsAtBoot on node-2 because "a test rig"'),
  )
  const { root, clock, stop } = fixture.coordinator
  await stop()
  fixture.coordinator = await startTestCoordinator({ root, clock })
  expect((await api('GET /api/v1/clusters/home')).json).toMatchObject({
    api: 'unknown',
    members: [
      { k3s: 'unknown', node: 'unknown' },
      { k3s: 'unknown', node: 'unknown' },
    ],
  })
  await connectAllHosts(fixture.coordinator, fixture.site)
  await pass(120)
  expect([await alerts(), await faults(), (await list()).healthy]).toEqual([[], [], false])
  expect((await summaries())[0].lines).toEqual(['Muted by admin-person: a test rig'])
  host('node-1').health = host('node-2').health ?? null
  await pass()
  expect(await summaries()).toMatchObject([{ about: ['StartsAtBoot node-1'] }, { isMuted: true }])
  await pass(600)
  expect(await summaries()).toMatchObject([{ about: ['StartsAtBoot node-1', 'StartsAtBoot node-2'] }])
})

it('a mute needs a member, a host condition and a future end, and can be removed once', async () => {
  const mute = async (type: string, body: object): Promise<number> =>
    (await api(`PUT ${PATH}/${type}/mute`, { reason: 'known', ...body })).status
  const unmute = async (): Promise<number> => (await api(`DELETE ${PATH}/DNSAvailable/mute`)).status
  expect([
    await mute('Sunshine', {}),
    await mute('NodeReady', { reason: ' ' }),
    await mute('NodeReady', { host: 'nobody' }),
    await mute('EtcdQuorum', { host: 'node-1' }),
    await mute('NodeReady', { until: 1 }),
    await mute('DNSAvailable', {}),
  ]).toEqual([400, 400, 404, 400, 400, 200])
  host('node-2').health = { dns: failing('DNSNotAnswering') }
  await pass()
  expect([await alerts(), await unmute(), await alerts(), await unmute()]).toEqual([[], 200, ['failed'], 404])
})

it('checking now asks the members and answers with their fresh results', async () => {
  for (const one of fixture.site.hosts) {
    one.health = { disk: failing('DiskFull') }
    const send = (): Promise<void> => reportFacts(fixture.coordinator, one, fixture.site.nodes)
    Object.assign(fixture.coordinator.hub.session(one.id) ?? {}, { send })
  }
  expect((await api(`POST ${PATH}/check`)).text).toMatch(/"healthy":false.*DiskFull/)
})

it('a connected host whose report is late counts as failing only after three minutes', async () => {
  const reasonAfter = async (seconds: number) => {
    fixture.coordinator.clock.advance(seconds * 1_000)
    await reportFacts(fixture.coordinator, host('node-1'), fixture.site.nodes)
    const { conditions = [] } = (await list()).hosts.find(({ name }) => name === 'node-2') ?? {}
    return conditions.find(({ type }) => type === 'Reachable')
  }
  expect(await reasonAfter(170)).toMatchObject({ status: 'Unknown' })
  expect(await reasonAfter(20)).toMatchObject({ status: 'False', reason: 'ReportsStale' })
})
