import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { PortsResponseSchema, TopologySchema } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { udpSourcesReaching, type CommandRunner, reachablePortsFrom } from './drover/port-probes.ts'
import { openSite, type Site } from './drover/site.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'

/** Loads an example spec, adapted to one server and the lab's networks. */
const exampleOf = (name: string, changes: Readonly<Record<string, string>>): string =>
  Object.entries({
    'v1.36.2+k3s1': 'VERSION',
    'count: 3': 'count: 1',
    '203.0.113.0/24': '10.0.0.2/32',
    ...changes,
  }).reduce(
    (text, [openPortsFrom, to]) => text.replace(openPortsFrom, to),
    readFileSync(fileURLToPath(new URL(`../../deploy/examples/${name}.yaml`, import.meta.url)), 'utf8'),
  )

const PORTS = [22, 80, 443, 2379, 5001, 6379, 6443, 8086, 8125, 9093, 9095, 9100, 10_250, 30_080]
const FOR_ANYONE = [80, 443, 6379, 8125, 9095]
const FOR_NODES = [80, 443, 5001, 6379, 6443, 8086, 8125, 9093, 9095, 10_250]
const FOR_ADMINS = [22, 80, 443, 6379, 6443, 8125, 9095]

const openPortsFrom = (place: CommandRunner, address: string): Promise<readonly number[]> =>
  reachablePortsFrom(place, address, PORTS)

describe.skipIf(skipOrFail())('hosts with separate internal and external networks', () => {
  let site: Site
  let server: Host
  let worker: Host
  const inside = (host: Host): string => host.address.replace('10.0.0.', '10.10.0.')

  beforeAll(async () => {
    site = await openSite({
      name: 'segregated',
      hosts: { server: 'server', worker: 'worker' },
      nics: 2,
    })
    server = site.lab.host('server')
    worker = site.lab.host('worker')
    const spec = exampleOf('segregated', { '198.51.100.0/24': '10.0.0.0/24' })
    await site.must(['apply', '-f', site.spec('segregated', spec), '--yes', '--wait'], { timeoutMs: 280_000 })
  })
  afterAll(() => site.close())

  test("nodes reach each other's cluster ports on the internal network", async () => {
    expect(await openPortsFrom(worker, inside(server))).toEqual(FOR_NODES)
    expect(await openPortsFrom(server, inside(worker))).toEqual(FOR_NODES)
  })

  test('cluster ports are closed on the external network, even to a node or a spoofed node address', async () => {
    expect(await openPortsFrom(site.lab.stranger, server.address)).toEqual(FOR_ANYONE)
    expect(await openPortsFrom(site.lab.admin, server.address)).toEqual(FOR_ADMINS)
    expect(await openPortsFrom(worker, server.address)).toEqual(FOR_ANYONE)
    await worker.must(`ip route add ${server.address}/32 dev eth0 src ${inside(worker)}`)
    expect(await openPortsFrom(worker, server.address)).toEqual(FOR_ANYONE)
    await worker.must(`ip route del ${server.address}/32`)
  })

  test("VXLAN is accepted only on the internal network, while Telegraf's UDP port is open externally", async () => {
    const sources = [worker, site.lab.admin, site.lab.stranger]
    const within = { ...server, address: inside(server) }
    expect(await udpSourcesReaching(within, 8472, [worker])).toEqual([inside(worker)])
    expect((await udpSourcesReaching(server, 8472, sources)).filter((ip) => ip !== inside(worker))).toEqual(
      [],
    )
    expect(await udpSourcesReaching(server, 8125, sources)).toEqual(
      sources.map(({ address }) => address).toSorted(),
    )
    expect(await site.must(['check', 'network', 'segregated'])).toContain('2 of 2 paths')
  })

  test('`drover get topology` shows each host on both the internal and the external network', async () => {
    const { hosts } = TopologySchema.parse(
      JSON.parse(await site.must(['get', 'topology', 'segregated', '-o', 'json'])),
    )
    expect(hosts.map(({ links }) => links)).toMatchObject(
      [server, worker].map((host) => [
        { use: 'node', iface: 'eth1', ip: inside(host), network: '10.10.0.0/24', mtu: 1500, gateway: null },
        {
          use: 'external',
          iface: 'eth0',
          ip: host.address,
          network: '10.0.0.0/24',
          mtu: 1500,
          gateway: '10.0.0.1',
        },
      ]),
    )
  })

  test('drover get ports matches the ports that are really reachable', async () => {
    const listed = async (address: string): Promise<readonly number[]> => {
      const output = await site.must(['get', 'ports', 'segregated', '--from', address, '-o', 'json'])
      const { openings } = PortsResponseSchema.parse(JSON.parse(output))
      const open = openings.filter(({ proto, on }) => proto === 'tcp' && on !== 'agents')
      const numbers = new Set(open.flatMap(({ ports }) => ports.map(Number)))
      return PORTS.filter((port) => numbers.has(port))
    }
    expect(await listed(site.lab.stranger.address)).toEqual(FOR_ANYONE)
    expect(await listed(site.lab.admin.address)).toEqual(await openPortsFrom(site.lab.admin, server.address))
    expect(await listed(inside(worker))).toEqual(await openPortsFrom(worker, inside(server)))
    expect(await site.must(['get', 'ports', 'segregated'])).toContain('All other ports are closed.')
  })
})

describe.skipIf(skipOrFail())('hosts with one NIC', () => {
  let site: Site

  beforeAll(async () => {
    site = await openSite({ name: 'single-nic', hosts: { server: 'server', worker: 'worker' } })
    const spec = exampleOf('single-nic', { '10.10.0.0/24': '10.0.0.0/24' })
    await site.must(['apply', '-f', site.spec('single-nic', spec), '--yes', '--wait'], { timeoutMs: 280_000 })
  })
  afterAll(() => site.close())

  test.each([
    ['server', 'worker', FOR_ADMINS],
    ['worker', 'server', FOR_ADMINS.filter((port) => port !== 6443)],
  ])(
    'nodes, admins and outsiders each reach only their allowed ports on the %s',
    async (name, other, forAdmins) => {
      const host = site.lab.host(name)
      const node = site.lab.host(other)
      const { admin, stranger } = site.lab
      expect(await openPortsFrom(node, host.address)).toEqual(FOR_NODES)
      expect(await openPortsFrom(admin, host.address)).toEqual(forAdmins)
      expect(await openPortsFrom(stranger, host.address)).toEqual(FOR_ANYONE)
      const sources = [node, admin, stranger]
      expect(await udpSourcesReaching(host, 8472, sources)).toEqual([node.address])
      expect(await udpSourcesReaching(host, 8125, sources)).toEqual(
        sources.map(({ address }) => address).toSorted(),
      )
      expect(await udpSourcesReaching(host, 8126, sources)).toEqual([])
    },
  )
})
