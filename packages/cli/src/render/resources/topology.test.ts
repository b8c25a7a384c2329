import type { Topology } from '@drover/protocol'
import { SAMPLE_CLUSTER } from '@drover/test/kit/cli/fixtures.ts'
import { createFakeIo } from '@drover/test/kit/cli/fake-io.ts'
import { expect, it } from 'vitest'
import { runCli } from '../../program.ts'

const link = {
  use: 'node',
  iface: 'eth0',
  ip: '10.0.0.11',
  network: '10.0.0.0/24',
  mtu: 1500,
  kind: null,
  gateway: '10.0.0.1',
  why: 'one uses 10.0.0.11',
  rejected: [{ iface: 'wg0', ip: '10.9.0.1', why: 'a tunnel' }],
} satisfies Topology['hosts'][number]['links'][number]
const opening = { host: null, proto: 'tcp', for: '', hosts: 1, inForce: 1 } as const
const TOPOLOGY: Topology = {
  cluster: SAMPLE_CLUSTER.name,
  hosts: [
    { name: 'one', role: 'server', links: [link] },
    {
      name: 'two',
      role: 'agent',
      links: [{ ...link, ip: '10.0.0.12', iface: '<b>&', network: null, mtu: null }],
    },
  ],
  vip: '10.0.0.50',
  pools: [],
  pods: '10.42.0.0/16',
  services: '10.43.0.0/16',
  ports: {
    cluster: SAMPLE_CLUSTER.name,
    closed: true,
    admins: ['203.0.113.0/24'],
    outside: false,
    asked: null,
    openings: [
      { ...opening, on: 'agents', from: 'anyone', ports: [443, 80] },
      { ...opening, on: 'all', from: 'admins', ports: [22] },
      { ...opening, on: 'one', host: 'one', from: 'admins', ports: [8443] },
    ],
  },
}

const got = async (output: string, topology = TOPOLOGY): Promise<string> => {
  const io = createFakeIo({ answers: { 'GET /api/v1/clusters/home/topology': topology } })
  await runCli(['get', 'topology', 'home', '-o', output], io)
  return io.said.out
}
const wordsIn = (svg: string): readonly string[] => svg.match(/(?<=>)[^<]+(?=<\/text>)/g) ?? []

it('`drover get topology` lists each interface and marks an address that its host no longer has', async () => {
  expect(await got('table')).toMatch(
    /^one +server +node +eth0 +10\.0\.0\.11 +10\.0\.0\.0\/24 +1500 +10\.0\.0\.1\ntwo .* not on the host now/m,
  )
  expect(JSON.parse(await got('json'))).toEqual(TOPOLOGY)
})

it('the topology SVG shows servers and agents with their open ports, and escapes text from hosts', async () => {
  expect(wordsIn(await got('svg')).slice(1, 14)).toEqual([
    '1 server, with the API at 10.0.0.50',
    'one',
    '10.0.0.11 eth0',
    '22/tcp, 8443/tcp on one',
    'admins',
    '1 agent',
    'two',
    '10.0.0.12 &#60;b&#62;&#38;',
    '80/tcp, 443/tcp',
    'anyone',
    '22/tcp',
    'admins',
    'node network 10.0.0.0/24',
  ])
})

it('the topology SVG shows only the first 12 of 1000 agents', async () => {
  const hosts = Array.from({ length: 1000 }, (_, at) => ({
    name: `box-${String(at)}`,
    role: 'agent' as const,
    links: [link],
  }))
  const words = wordsIn(await got('svg', { ...TOPOLOGY, hosts }))
  expect([words[1], words.filter((one) => one.startsWith('box-')).length]).toEqual([
    '1000 agents, the first 12 shown',
    12,
  ])
})

it('`drover get` rejects -o svg for anything but a topology', async () => {
  const io = createFakeIo()
  expect([await runCli(['get', 'hosts', '-o', 'svg'], io), io.sent]).toEqual([2, []])
})

it('`drover get topology -o wide` explains why each address was chosen or rejected', async () => {
  expect(await got('wide')).toContain('one uses 10.0.0.11\n  not 10.9.0.1 on wg0: a tunnel\n')
  expect(await got('table')).not.toContain('wg0')
})

it('`drover get ports --probe` exits with 3 when a port that should be closed is open', async () => {
  const asked = { ...TOPOLOGY.ports, openings: TOPOLOGY.ports.openings.slice(0, 1) }
  const io = createFakeIo({
    answers: {
      'GET /api/v1/clusters/home/topology': TOPOLOGY,
      'GET /api/v1/clusters/home/ports?from=192.0.2.9': asked,
    },
  })
  const dial: typeof io.dial = async ({ ip, port }) => ({
    outcome: port < 1_000 && ip === '10.0.0.12' ? 'open' : 'timeout',
    connectUs: null,
  })
  expect(await runCli(['get', 'ports', 'home', '--from', '192.0.2.9', '--probe'], { ...io, dial })).toBe(3)
  expect(io.said.out.split('\n').map((line) => line.replaceAll(/ +/g, ' '))).toEqual([
    'HOST ADDRESS PORT FOR DECLARED MEASURED',
    'one 10.0.0.11 22/tcp closed silent',
    'one 10.0.0.11 8443/tcp closed silent',
    'two 10.0.0.12 22/tcp closed open DIFFERS',
    'two 10.0.0.12 80/tcp open open',
    'two 10.0.0.12 443/tcp open open',
    '',
  ])
})
