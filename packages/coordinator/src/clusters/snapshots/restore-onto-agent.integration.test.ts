import type { Snapshot } from '@drover/protocol'
import { serverTokenFingerprint } from '@drover/protocol/node'
import { callApi, type TestResponse } from '@drover/test/kit/coordinator/call-api.ts'
import { advanceOneSecond, SMALL_SPEC } from '@drover/test/kit/coordinator/drive.ts'
import { disconnectHost, enrolHost, makeScriptedHost } from '@drover/test/kit/coordinator/scripted-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it, vi } from 'vitest'
import { applyChanges } from '../../fleet/state/apply-changes.ts'
import { readSecret, secretId } from '../../store/secrets.ts'
import { pauseAfterDatabaseRestore } from '../../fleet/database-restore-hold.ts'

const fixture = useSite()
const FIREWALL_SPEC = `${SMALL_SPEC}firewall: { admins: [10.0.0.11/32] }\n`

const restore = (body: object): Promise<TestResponse> =>
  callApi(fixture.coordinator, 'POST /api/v1/clusters/home/restoration', {
    token: fixture.admin,
    body: { snapshot: null, ...body },
  })

const moveCoordinatorTo = (ip: string): void => {
  Object.assign(fixture.coordinator.context.location, { addresses: [ip] })
  vi.spyOn(fixture.coordinator.context, 'dial').mockResolvedValue({ outcome: 'refused', connectUs: 1 })
}

/** Creates the cluster with the coordinator on node-1, and adds a backup. */
const createCluster = async (spec = SMALL_SPEC): Promise<void> => {
  const { context } = fixture.coordinator
  moveCoordinatorTo('10.0.0.11')
  await fixture.approve(await fixture.forecast(spec))
  await fixture.until('done')
  const snapshot = {
    name: 'snapshot-1',
    cluster: 'home',
    incarnation: 1,
    at: context.now(),
    objects: 7,
    datastore: spec.includes('etcd') ? 'etcd' : 'sqlite',
    bytes: 4096,
    sha256: 'a'.repeat(64),
    grade: 'consistent',
    token: serverTokenFingerprint(
      await readSecret(context.db, secretId('home', 'server-token'), context.keys.kek),
    ),
    version: 'v1.36.2+k3s1',
  } as Snapshot
  for (const host of fixture.site.hosts) Object.assign(host, { snapshotToken: snapshot.token })
  applyChanges(context.state, { backups: [{ snapshot, since: context.now(), from: null, word: 'asked' }] })
}

const loseFirstHost = async (): Promise<void> => {
  const { context } = fixture.coordinator
  await disconnectHost(fixture.coordinator, fixture.site.hosts[0])
  moveCoordinatorTo('10.0.0.12')
  await context.withLock(() => pauseAfterDatabaseRestore(context, { detectedBy: null, epochSeen: 0 }))
  await advanceOneSecond(fixture.coordinator, fixture.site)
}

const run = async (plan: TestResponse): Promise<void> => {
  expect(await fixture.approve(plan)).toMatchObject({ status: 201 })
  await fixture.until('done')
}

it.each(['sqlite', 'etcd'])(
  'on %s, a recovered coordinator restores onto the agent without its cache',
  async (datastore) => {
    await createCluster(`${SMALL_SPEC}datastore: ${datastore}\n`)
    await loseFirstHost()
    const { state } = fixture.coordinator.context
    const k3s = { version: 'v1.36.2+k3s1', origin: 'cache' } as const
    applyChanges(state, {
      clusters: [...state.clusters.values()].map((one) => ({ ...one, spec: { ...one.spec, k3s } })),
    })
    const { ledger } = fixture.site.hosts[1]
    const before = ledger.length
    await run(await restore({ onto: 'node-2' }))
    expect(ledger.slice(before, before + 6).map(({ kind }) => kind)).toEqual([
      'snapshot.fetch',
      'k3s.uninstall',
      'k3s.config',
      'k3s.restore',
      'manifests.set',
      'k3s.start',
    ])
    expect(Object.keys(fixture.site.nodes)).toEqual(['node-2'])
    expect(state.clusters.get('home')).toMatchObject({
      spec: { servers: { names: ['node-2'] } },
      resolved: { apiEndpoint: '10.0.0.12', incarnation: 2 },
    })
  },
)

it("the firewall opens the coordinator's port on the new server, and no probe from the lost host is awaited", async () => {
  await createCluster(FIREWALL_SPEC)
  await loseFirstHost()
  await run(await restore({ onto: 'node-2' }))
  const { id } = fixture.site.hosts[1]
  const { context } = fixture.coordinator
  expect(context.state.clusters.get('home')?.resolved.firewall).toEqual({
    hosts: {
      [id]: {
        guarded: ['eth0'],
        nodeInterface: 'eth0',
        localNames: true,
        coordinator: context.location.port,
      },
    },
    witnesses: [],
  })
  const spec = FIREWALL_SPEC.replace(/servers: .*/, 'servers: { names: [node-2] }')
  expect((await fixture.forecast(spec)).json['quiet']).toBe(true)
})

it('a restore in place keeps the port of a coordinator that has moved open', async () => {
  await createCluster(FIREWALL_SPEC)
  moveCoordinatorTo('10.0.0.12')
  await run(await restore({ snapshot: 'snapshot-1' }))
  const { context } = fixture.coordinator
  const hosts = context.state.clusters.get('home')?.resolved.firewall?.hosts
  expect(fixture.site.hosts.map(({ id }) => hosts?.[id]?.coordinator)).toEqual([null, context.location.port])
})

it('a new host with the name and address of the lost server gets the cluster, and lost agents are dropped', async () => {
  await createCluster()
  await loseFirstHost()
  const host = makeScriptedHost({ name: 'node-1', ip: '10.0.0.11' })
  await enrolHost(fixture.coordinator, host)
  const name = fixture.coordinator.context.state.hosts.get(host.id)?.name ?? ''
  expect(await restore({ onto: name, without: ['node-2'] })).toMatchObject({ status: 409 })
  await disconnectHost(fixture.coordinator, fixture.site.hosts[1])
  fixture.site = {
    ...fixture.site,
    hosts: [
      ...fixture.site.hosts,
      Object.assign(host, { name, snapshotToken: fixture.site.hosts[0].snapshotToken }),
    ],
  }
  await run(await restore({ onto: name, without: ['node-2'] }))
  expect(Object.keys(fixture.site.nodes)).toEqual([name])
})

it('without a reachable server, the plan has the command that restores onto another host', async () => {
  await createCluster()
  expect((await restore({})).text).not.toContain('--onto')
  await loseFirstHost()
  expect((await restore({})).text).toContain('drover restore home --latest --onto node-2')
  await disconnectHost(fixture.coordinator, fixture.site.hosts[1])
  expect((await restore({})).text).toContain('finding.restore-no-host')
})

it('after a cancelled restore, a plan for the spec has an error until the restore is run again', async () => {
  await createCluster()
  await loseFirstHost()
  const { id } = (await fixture.approve(await restore({ onto: 'node-2' }))).json as { id: string }
  const cancel = `POST /api/v1/runs/${id}/cancel` as const
  expect(await callApi(fixture.coordinator, cancel, { token: fixture.admin })).toMatchObject({ status: 200 })
  await fixture.until('cancelled')
  const spec = 'cluster: home\nk3s: { version: v1.36.2+k3s1 }\nservers: { names: [node-2] }\n'
  const planned = async (): Promise<string> => JSON.stringify((await fixture.forecast(spec)).json)
  expect(await planned()).toContain('finding.restore-onto.unfinished')
  await run(await restore({ onto: 'node-2' }))
  expect(await planned()).not.toContain('finding.restore-onto.unfinished')
})
