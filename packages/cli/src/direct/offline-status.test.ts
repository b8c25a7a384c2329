import { rmSync, writeFileSync } from 'node:fs'
import { startKnownCluster, useEmptyConfig } from '@drover/test/kit/cli/api-servers.ts'
import { createFakeIo } from '@drover/test/kit/cli/fake-io.ts'
import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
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
import { reportWithoutCoordinator } from './offline-status.ts'
import { parseDestination } from '../ssh/destination.ts'

beforeEach(useEmptyConfig)

const profile = createFakeIo().profile()
const status = async (...args: string[]) => {
  const answers = { 'GET /api/v1/clusters': unreachableError(profile, new Error('no route to host')) }
  const { code, said } = await runCliCommand(['status', ...args], { answers })
  return { code, ...said }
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
    /home still works: its API is ready on 1 of 3 servers\.\n.*\none .* unreachable: connection refused\ntwo .* not ready\nthree .* ready\n/,
  )
  expect([code, err]).toEqual([
    1,
    expect.stringMatching(/no route to host\n[^]*\n {2}drover coordinator restore root@127/),
  ])
  expect((await status('-o', 'json')).out).toBe('')
})

it('while it still waits for the coordinator, drover status says that a cluster works', async () => {
  const { servers } = await startKnownCluster()
  servers[0].cutPower()
  servers[1].cutPower()
  const io = createFakeIo()
  const called = Promise.withResolvers<void>()
  const answer = Promise.withResolvers<never>()
  const call = (): Promise<never> => {
    called.resolve()
    return answer.promise
  }
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  onTestFinished(() => void vi.useRealTimers())
  const ended = runCli(['status'], { ...io, client: () => ({ ...io.client(), call }) })
  await called.promise
  vi.advanceTimersByTime(4_000)
  vi.useRealTimers()
  await expect.poll(() => io.said.err).toContain('home still works: its API is ready on three.')
  answer.reject(unreachableError(profile, new Error('no route to host')))
  expect(await ended).toBe(1)
})

it.each([
  ['ada@one', 'ada@one'],
  ['pi', 'ssh://pi'],
])("the advice for the coordinator's reinstalled host has its saved login %s", async (login, printed) => {
  const fleet = fleetFolderOf(profile)
  saveMembers(clusterFolderOf(fleet, 'home'), [{ name: 'one', isServer: false, urls: [profile.url] }])
  rememberHosts(fleet, [host('one', login)], ['one'])
  const io = { ...createFakeIo(), dial: async () => ({ outcome: 'refused', connectUs: 1 }) as const }
  const { remedy } = await reportWithoutCoordinator(io, undefined, unreachableError(profile, new Error('')))
  expect(remedy).toContain(`drover replace host one --with ${printed}`)
})

it.each([
  [500, true, "home doesn't work: k3s answers on 3 of 3 servers"],
  [401, false, 'home probably still works: k3s answers on 3 of 3 servers'],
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
