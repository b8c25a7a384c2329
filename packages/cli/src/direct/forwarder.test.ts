import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { get } from 'node:https'
import { setTimeout } from 'node:timers/promises'
import { createServer } from 'node:net'
import { text } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { startKnownCluster, useEmptyConfig } from '@drover/test/kit/cli/api-servers.ts'
import { createFakeIo } from '@drover/test/kit/cli/fake-io.ts'
import { pretendPlatform } from '@drover/test/kit/cli/pretend-platform.ts'
import { beforeEach, expect, it, onTestFinished, vi } from 'vitest'
import { runCli } from '../program.ts'
import { startForwarder } from './forwarder.ts'
import { readMembers, saveMembers } from './known-fleet.ts'

beforeEach(useEmptyConfig)

const start = async (name = 'home') => {
  const cluster = await startKnownCluster(name)
  const clock = { offset: 0 }
  const forwarder = await startForwarder(cluster.folder, () => Date.now() + clock.offset)
  onTestFinished(forwarder.stop)
  const open = (path: string) =>
    new Promise<IncomingMessage>((resolve, reject) => {
      const { port, ca } = cluster.access
      get({ host: '127.0.0.1', port, path, ca, servername: 'kubernetes', agent: false }, resolve).on(
        'error',
        reject,
      )
    })
  const whoAnswers = async () => text(await open('/'))
  const first = await whoAnswers()
  const current = cluster.servers.find((server) => server.name === first) ?? cluster.servers[0]
  const watch = async () => {
    const response = await open('/watch')
    return { closed: once(response.resume(), 'error') }
  }
  const runPlugin = async () => (await promisify(execFile)(cluster.plugin, [name])).stdout
  return { ...cluster, clock, forwarder, current, whoAnswers, watch, runPlugin }
}

const credential = async (folder: string, user = 'home', io = createFakeIo()) => {
  const code = await runCli(['__credential', folder, user], { ...io, now: Date.now })
  return { code, ...io.said }
}

it.each([
  ["accepts connections but doesn't answer", null],
  ["isn't ready", 500],
])('new connections stay on one server, and leave it when it %s', async (_what, status) => {
  const { current, whoAnswers } = await start()
  expect(await whoAnswers()).toBe(current.name)
  current.state.status = status
  expect(await whoAnswers()).not.toBe(current.name)
})

it('a watch on a server that has lost power is closed, so that it can reconnect', async () => {
  const { current, whoAnswers, watch } = await start()
  const { closed } = await watch()
  current.cutPower()
  await closed
  expect(await whoAnswers()).not.toBe(current.name)
})

it('if no server is ready, kubectl gets the answer of one that runs', async () => {
  const { servers, whoAnswers } = await start()
  for (const server of servers) server.state.status = 500
  expect(await whoAnswers()).toMatch(/^(?:one|two|three)$/)
})

it("a server with another cluster's certificate is never used, and two forwarders keep their clusters apart", async () => {
  const home = await start()
  const other = await start('other')
  saveMembers(home.folder, [{ name: 'one', isServer: true, urls: [other.servers[0].url] }])
  await expect(home.whoAnswers()).rejects.toMatchObject({ code: 'ECONNRESET' })
  expect((await credential(home.folder)).err).toMatch(
    /no server of home answers\n {2}one is unreachable: its certificate/,
  )
  expect(await other.whoAnswers()).toBe(other.current.name)
})

it('after the machine has slept, old connections are closed, and a replaced server is learned from the Nodes', async () => {
  const { folder, servers, clock, watch, whoAnswers } = await start()
  const node = (name: string, labels: object) => ({
    metadata: { name, labels },
    status: {
      addresses: [
        { type: 'InternalIP', address: 'fd00::14' },
        { type: 'Hostname', address: name },
      ],
    },
  })
  const { closed } = await watch()
  for (const { state } of servers)
    state.nodes = [node('four', { 'node-role.kubernetes.io/control-plane': 'true' }), node('agent', {})]
  clock.offset = 3_600_000
  await whoAnswers()
  await closed
  await vi.waitFor(() =>
    expect(readMembers(folder)).toEqual([
      { name: 'four', isServer: true, urls: ['https://[fd00::14]:6443'] },
    ]),
  )
})

it('the plugin answers by itself only while the lease is fresh and its process runs', async () => {
  const { folder, access, forwarder, runPlugin } = await start()
  expect(JSON.parse(await runPlugin())).toMatchObject({
    kind: 'ExecCredential',
    status: {
      clientKeyData: access.users['home']?.key,
      expirationTimestamp: expect.stringMatching(/:\d\dZ$/) as string,
    },
  })
  forwarder.stop()
  expect(await runPlugin()).toBe('slow path\n')
  for (const head of [`${String(process.pid)} 1`, '999999999 99999999999']) {
    writeFileSync(`${folder}/home.lease`, `${head}\n{}\n`)
    expect(await runPlugin()).toBe('slow path\n')
  }
})

it('without a lease, the credential is printed once a server answers through the port', async () => {
  const { folder } = await start()
  expect(await credential(folder)).toMatchObject({
    code: 0,
    out: expect.stringContaining('ExecCredential') as string,
  })
})

it('a port that another program has taken is named, with the command that moves to a free one', async () => {
  const { folder, access } = await startKnownCluster()
  const other = createServer((socket) => socket.on('error', () => undefined).end('hello\n')).listen(
    access.port,
    '127.0.0.1',
  )
  onTestFinished(() => void other.close())
  await once(other, 'listening')
  await expect(startForwarder(folder, Date.now)).rejects.toThrow('EADDRINUSE')
  expect((await credential(folder)).err).toContain(
    `another program has port ${String(access.port)} on this machine\nTo move to a free port: drover kubeconfig home --failover`,
  )
})

it("a forwarder that doesn't start isn't blamed on another program", async () => {
  const { folder } = await startKnownCluster()
  const { argv } = process
  onTestFinished(() => void (process.argv = argv))
  process.argv = [process.execPath, '/dev/null']
  const io = createFakeIo({ dial: async () => ({ outcome: 'refused', connectUs: null }) })
  const sleep = (ms: number): Promise<void> => setTimeout(ms)
  expect((await credential(folder, 'home', { ...io, sleep })).err).toContain(
    "Drover's forwarder for home didn't start",
  )
})

it('on a Mac, a forwarder that reaches no server while the plugin does is explained by the Local Network permission', async () => {
  const { folder, access } = await startKnownCluster()
  const blocked = createServer((socket) => socket.destroy()).listen(access.port, '127.0.0.1')
  onTestFinished(() => void blocked.close())
  await once(blocked, 'listening')
  pretendPlatform('darwin')
  expect((await credential(folder)).err).toMatch(
    /forwarder can't reach it.*\n.*Privacy & Security > Local Network/,
  )
})

it('an expired, a rejected and a missing certificate each name the command that gets a new one', async () => {
  const expired = await startKnownCluster('old', 1_000)
  const { folder, servers } = await start()
  for (const { state } of servers) state.status = 401
  expect([
    await credential(expired.folder, 'old'),
    await credential(folder),
    await credential(folder, 'anna'),
  ]).toMatchObject(
    [
      /expired at 1970.*\n.*old --failover/,
      /no longer accepts.*\n.*home --failover/,
      /is missing.*\n.*home --failover/,
    ].map((pattern) => ({ code: 1, out: '', err: expect.stringMatching(pattern) as string })),
  )
})
