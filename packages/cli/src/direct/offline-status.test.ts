import { rmSync, writeFileSync } from 'node:fs'
import { startKnownCluster, useEmptyConfig } from '@drover/test/kit/cli/api-servers.ts'
import { createFakeIo } from '@drover/test/kit/cli/fake-io.ts'
import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { listedNode, listedPod } from '@drover/test/kit/cli/listed-objects.ts'
import { beforeEach, expect, it, onTestFinished, vi } from 'vitest'
import { runCli } from '../program.ts'
import { unreachableError } from '../client/connect.ts'
import {
  clusterFolderOf,
  fleetFolderOf,
  knownClusterNames,
  readKnownServers,
  rememberHosts,
  rememberingClusters,
  saveMembers,
} from './known-fleet.ts'
import { rememberEverydayKubeconfig } from './everyday-kubeconfig.ts'
import { NO_CLUSTERS_TEXT } from '../render/resources/live-status.ts'
import { parseDestination } from '../ssh/destination.ts'

beforeEach(useEmptyConfig)

const profile = createFakeIo().profile()
const status = async (...args: string[]) => {
  const answers = { 'GET /api/v1/clusters': unreachableError(profile, new Error('no route to host')) }
  const { code, said } = await runCliCommand(['status', ...args], { answers })
  return { code, ...said }
}
/** No request may be sent, because it would wait for its own time limit. */
const statusWithHostOff = async (...args: string[]) => {
  const io = createFakeIo({ dial: async () => ({ outcome: 'timeout', connectUs: null }) })
  const code = await runCli(['status', ...args], { ...io, client: () => expect.unreachable() })
  return { code, ...io.said }
}
/** The coordinator's host has the database, and Kubernetes hasn't noticed that it is off. */
const startWithDatabaseOnCoordinator = async () => {
  const cluster = await startKnownCluster()
  for (const { state } of cluster.servers) {
    state.nodes = [listedNode('one', '10.0.0.1'), listedNode('two', '10.0.0.2')]
    state.pods = [listedPod('db', 'one'), listedPod('web', 'one'), listedPod('web', 'two')]
  }
  cluster.servers[0].cutPower()
  return cluster
}
const host = (name: string, text: string) => ({
  name,
  ssh: { text, args: [text] },
  hostname: `${name}.example`,
  addresses: [],
})

it('without the coordinator, drover status checks each server, and prints the command that recovers it', async () => {
  const { servers } = await startKnownCluster()
  servers[0].cutPower()
  servers[1].state.status = 500
  const { code, out, err } = await status()
  expect(out).toMatch(
    /The API of home is ready on 1 of 3 servers\.\n {2}No workload is without a ready pod\.\n.*\none .* unreachable: connection refused\ntwo .* not ready\nthree .* ready\n/,
  )
  expect([code, err]).toEqual([
    1,
    expect.stringMatching(/no route to host\n[^]*\n {2}drover coordinator restore root@127/),
  ])
})

it("with the coordinator's host off, the status names it and its workloads, also with --check and as JSON", async () => {
  await startWithDatabaseOnCoordinator()
  const { code, out, err } = await statusWithHostOff('--check')
  expect(out).toContain('Without one, no ready pod is left for StatefulSet shop/db.')
  expect([code, err]).toEqual([
    1,
    expect.stringContaining('volume backups and the backups of snapshots have stopped'),
  ])
  expect(JSON.parse((await statusWithHostOff('-o', 'json')).out)).toMatchObject({
    coordinator: 'unreachable',
    clusters: [
      { name: 'home', nodes: [{ name: 'one', confirmed: false }], presumedDown: ['StatefulSet shop/db'] },
    ],
  })
})

it("a majority that isn't ready right after the loss may be electing a leader", async () => {
  const { servers } = await startWithDatabaseOnCoordinator()
  for (const { state } of servers.slice(1)) state.status = 500
  expect((await statusWithHostOff()).out).toMatch(/electing a leader.*\n.*doesn't know which workloads/)
})

it("pods that can't be read don't count as ready", async () => {
  const { servers } = await startWithDatabaseOnCoordinator()
  for (const { state } of servers) state.pods = null
  expect((await statusWithHostOff()).out).toContain("Drover doesn't know which workloads are down")
})

it('a cluster whose kubeconfig has no failover is read with that kubeconfig', async () => {
  const { folder, access } = await startWithDatabaseOnCoordinator()
  rmSync(`${folder}/access.json`)
  const { cert = '', key = '' } = access.users['home'] ?? {}
  const text = JSON.stringify({
    clusters: [{ name: 'home', cluster: { 'certificate-authority-data': btoa(access.ca) } }],
    users: [{ name: 'me', user: { 'client-certificate-data': btoa(cert), 'client-key-data': btoa(key) } }],
    contexts: [{ name: 'home', context: { cluster: 'home', user: 'me' } }],
  })
  writeFileSync(`${folder}/kubeconfig`, text)
  rememberEverydayKubeconfig(createFakeIo(), 'home', { text, path: `${folder}/kubeconfig` })
  expect((await statusWithHostOff()).out).toContain('StatefulSet shop/db')
})

it('a slow coordinator still gives its status, after what the servers see', async () => {
  const { servers } = await startKnownCluster()
  servers[0].cutPower()
  servers[1].cutPower()
  const io = createFakeIo()
  const called = Promise.withResolvers<void>()
  const answer = Promise.withResolvers<never[]>()
  const call = () => {
    called.resolve()
    return answer.promise
  }
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  onTestFinished(() => void vi.useRealTimers())
  const ended = runCli(['status'], { ...io, client: () => ({ ...io.client(), call: call as never }) })
  await called.promise
  vi.advanceTimersByTime(4_000)
  vi.useRealTimers()
  await expect.poll(() => io.said.err).toContain('The API of home is ready on 1 of 3 servers.')
  answer.resolve([])
  expect([await ended, io.said.out]).toEqual([0, expect.stringContaining(NO_CLUSTERS_TEXT)])
})

it.each([
  ['ada@one', 'ada@one'],
  ['pi', 'ssh://pi'],
])("the advice for the coordinator's reinstalled host has its saved login %s", async (login, printed) => {
  const fleet = fleetFolderOf(profile)
  saveMembers(clusterFolderOf(fleet, 'home'), [{ name: 'one', isServer: false, urls: [profile.url] }])
  rememberHosts(fleet, [host('one', login)], ['one'])
  expect((await statusWithHostOff()).err).toContain(`drover replace host one --with ${printed}`)
})

it.each([
  [500, true, "home doesn't work: k3s answers on 3 of 3 servers"],
  [401, false, 'k3s answers on 3 of 3 servers of home, but Drover has no valid certificate'],
  [null, true, 'home is down, or this machine is cut off from it'],
])(
  'servers that answer %s, with a certificate here: %s, give "%s"',
  async (answer, hasCertificate, verdict) => {
    const { folder, servers } = await startKnownCluster()
    if (!hasCertificate) rmSync(`${folder}/access.json`)
    for (const server of servers)
      if (answer === null) server.cutPower()
      else server.state.status = answer
    expect((await status()).out).toContain(verdict)
  },
)

it('damaged files are ignored, and the command needs no hosts once some were enrolled from here', async () => {
  const { folder } = await startKnownCluster()
  writeFileSync(`${folder}/members.json`, '[{"name":')
  rememberHosts(fleetFolderOf(profile), [host('two', 'root@two')], ['two'])
  expect(await status()).toMatchObject({
    out: '',
    err: expect.stringMatching(/ {2}drover coordinator restore\n$/) as string,
  })
})

it('any list of clusters saves their servers, which get their ssh logins, and forgets deleted ones', async () => {
  const fleet = fleetFolderOf(profile)
  const members = [
    { host: 'one', role: 'server', ip: '192.0.2.1', externalIps: ['2001:db8::1'] },
    { host: 'two', role: 'agent', ip: '192.0.2.2' },
  ]
  const list = (...names: string[]) =>
    rememberingClusters(
      { call: async () => names.map((name) => ({ name, members })) } as never,
      profile,
    ).call('cluster.list')
  await list('home', '../old')
  expect(knownClusterNames(fleet)).toEqual(['_._old', 'home'])
  await list('home')
  rememberHosts(fleet, [host('one', 'root@old'), host('gone', 'root@gone')], ['one', 'gone'])
  rememberHosts(fleet, [host('one', 'root@one')], ['one'])
  expect(knownClusterNames(fleet)).toEqual(['home'])
  expect(readKnownServers(clusterFolderOf(fleet, 'home'))).toEqual([
    {
      name: 'one',
      urls: ['https://192.0.2.1:6443', 'https://[2001:db8::1]:6443', 'https://one.example:6443'],
      ssh: { text: 'root@one', args: ['root@one'] },
    },
  ])
})

it("a login by address follows its host's move, and keeps checking the host key that ssh knows", async () => {
  const fleet = fleetFolderOf(profile)
  const list = (...ips: string[]) => {
    const members = ips.map((ip, index) => ({ host: ['one', 'two', 'three'][index], role: 'server', ip }))
    return rememberingClusters({ call: async () => [{ name: 'home', members }] } as never, profile).call(
      'cluster.list',
    )
  }
  const logins = { one: 'root@192.0.2.1', two: 'ada@192.0.2.2:2222', three: 'three.example' }
  const hosts = Object.entries(logins).map(([name, text]) => ({
    ...host(name, text),
    ssh: parseDestination(text),
  }))
  rememberHosts(fleet, hosts, Object.keys(logins))
  await list('192.0.2.1', '192.0.2.2', '192.0.2.3')
  await list('192.0.2.2', '192.0.2.1', '192.0.2.3')
  await list('192.0.2.7', '192.0.2.1', '192.0.2.9')
  expect(readKnownServers(clusterFolderOf(fleet, 'home')).map(({ ssh }) => ssh)).toEqual([
    { text: 'root@192.0.2.7', args: ['-o', 'HostKeyAlias=192.0.2.1', 'root@192.0.2.7'] },
    {
      text: 'ada@192.0.2.1:2222',
      args: ['-o', 'HostKeyAlias=[192.0.2.2]:2222', '-p', '2222', 'ada@192.0.2.1'],
    },
    { text: 'three.example', args: ['three.example'] },
  ])
})
