import { NetworkCheckSchema, TopologySchema } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { etcdVotersOn } from './drover/etcd-members.ts'
import { applySpec, type ExampleSpec, loadExampleSpec, skipWithoutWorkloads } from './drover/example-specs.ts'
import { kubectl } from './drover/pods.ts'
import { reachablePortsFrom, sendUdp, udpSourcesReaching, watchUdp } from './drover/port-probes.ts'
import { openSite, type Site } from './drover/site.ts'
import {
  deployWebApp,
  expectFullSizePackets,
  isFailure,
  listPods,
  waitForAllReplicas,
  watchClient,
} from './drover/web-app.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const PORTS = [22, 80, 443, 2379, 2380, 6443, 10_250]
/** The tunnel's 1420 bytes, less VXLAN's 50. */
const POD_MTU = 1_370
const HAS_PODS = !skipWithoutWorkloads('the application of two-sites.yaml')
const inTunnel = ({ address }: Host): string => address.replace('10.0.0.', '10.99.0.')

/** Connects the hosts with userspace WireGuard, which needs no kernel module. Private keys stay on the hosts. */
const joinByWireguard = async (hosts: readonly Host[]): Promise<void> => {
  const keys = await Promise.all(
    hosts.map((host) => host.must('umask 077; wg genkey | tee /root/key | wg pubkey')),
  )
  for (const host of hosts) {
    const peers = hosts.flatMap((peer, at) =>
      peer === host
        ? []
        : [
            `[Peer]\nPublicKey = ${String(keys[at])}Endpoint = ${peer.address}:51000\nAllowedIPs = ${inTunnel(peer)}/32\n`,
          ],
    )
    const own = `[Interface]\nAddress = ${inTunnel(host)}/24\nListenPort = 51000\nMTU = 1420\nPostUp = wg set %i private-key /root/key\n`
    await host.writeFile('/etc/wireguard/wg0.conf', [own, ...peers].join(''), 0o600)
    await host.must('systemctl enable --now wg-quick@wg0')
  }
}

describe.skipIf(skipOrFail())('two-sites.yaml on WireGuard, grown from one server to three', () => {
  let site: Site
  let example: ExampleSpec
  let one: Host
  let two: Host
  let three: Host
  const applyWithServers = (count: number): Promise<string> =>
    applySpec(site, {
      ...example,
      servers: { count, accept: { distance: 'userspace WireGuard is slow on a busy machine' } },
      network: { node: 'wg0' },
    })
  const waitForCommand = (...args: readonly string[]): Promise<true> =>
    until(`drover ${args.join(' ')} to pass`, async () => (await site.drover(args)).code === 0 || null, {
      limitMs: 240_000,
      everyMs: 5000,
      saw: async () => (await site.drover(args)).stdout,
    })
  /** Returns the TCP ports of a host that each vantage point reaches, and checks who reaches VXLAN. */
  const portsOf = async (host: Host, peer: Host) => {
    const { admin, stranger } = site.lab
    const [tunnel, besideTunnel, fromAdmin, fromOutside] = await Promise.all([
      reachablePortsFrom(peer, inTunnel(host), PORTS),
      ...[peer, admin, stranger].map((from) => reachablePortsFrom(from, host.address, PORTS)),
    ])
    const outsiders = await udpSourcesReaching(host, 8472, [admin, stranger])
    expect(outsiders.filter((ip) => !ip.startsWith('10.99.0.'))).toEqual([])
    // Userspace WireGuard delivers a datagram only after it was sent, so one look may miss it.
    const watch = await watchUdp(host, 8472)
    await until('VXLAN from a member', async () => {
      await sendUdp(peer, inTunnel(host), 8472)
      return (await watch.sources()).includes(inTunnel(peer)) || null
    })
    await watch.end()
    return { tunnel, besideTunnel, fromAdmin, fromOutside }
  }

  beforeAll(async () => {
    site = await openSite({
      name: 'sites',
      hosts: { one: null, two: null, three: null },
      installed: ['wireguard-tools', 'wireguard-go'],
    })
    one = site.lab.host('one')
    two = site.lab.host('two')
    three = site.lab.host('three')
    await joinByWireguard(site.lab.hosts())
    for (const host of site.lab.hosts())
      await site.join(host, '--label', `role=${host === one ? 'server' : 'worker'}`)
    await Promise.all(site.lab.hosts().map(({ name }) => site.inventory(name)))
    example = await loadExampleSpec(site, 'two-sites')
  })
  afterAll(() => site.close())

  test('one SQLite server and two agents use the WireGuard interface, and reach each other only through it', async () => {
    await applyWithServers(1)
    await one.must('test -e /var/lib/rancher/k3s/server/db/state.db')
    const { hosts } = TopologySchema.parse(
      JSON.parse(await site.must(['get', 'topology', 'two-sites', '-o', 'json'])),
    )
    expect(hosts[0]?.links).toMatchObject([
      { iface: 'wg0', kind: 'vpn', mtu: 1420, rejected: [{ iface: 'eth0' }] },
    ])
    expect(await portsOf(one, two)).toEqual({
      tunnel: [6443, 10_250],
      besideTunnel: [],
      fromAdmin: [22, 6443],
      fromOutside: [],
    })
    expect(await portsOf(two, one)).toEqual({
      tunnel: [80, 443, 10_250],
      besideTunnel: [80, 443],
      fromAdmin: [22, 80, 443],
      fromOutside: [80, 443],
    })
    await waitForCommand('check', 'network', 'two-sites')
  })

  test('the WireGuard tunnel reconnects through the firewall after conntrack is flushed', async () => {
    await three.powerCut()
    await one.must('conntrack -F')
    await three.boot()
    await until(
      'the API through the tunnel',
      async () => (await reachablePortsFrom(three, inTunnel(one), [6443])).length > 0 || null,
    )
    expect(await reachablePortsFrom(three, one.address, [6443])).toEqual([])
    await waitForCommand('check', 'network', 'two-sites')
  })

  test.runIf(HAS_PODS)('pods on all hosts exchange full-size packets through the tunnel', async () => {
    await waitForCommand('doctor', 'two-sites')
    // The worst case for the growth: both replicas are on hosts that will be promoted.
    await kubectl(one, ['cordon', 'one'])
    await deployWebApp(one, 2)
    await kubectl(one, ['uncordon', 'one'])
    expect((await listPods(one, 'web')).map(({ node }) => node).toSorted()).toEqual(['three', 'two'])
    await waitForAllReplicas(one, site.lab.hosts())
    await expectFullSizePackets(one, site.lab.hosts(), POD_MTU)
    const { paths } = NetworkCheckSchema.parse(
      JSON.parse(await site.must(['check', 'network', 'two-sites', '-o', 'json'])),
    )
    expect(paths.map(({ overlay }) => overlay?.pathMtu)).toEqual(Array.from({ length: 6 }, () => POD_MTU))
  })

  test('the cluster grows to three servers, and no request to the application fails', async () => {
    const readResults = await watchClient(one)
    await applyWithServers(3)
    expect(await etcdVotersOn(one)).toEqual(['one', 'three', 'two'])
    if (!HAS_PODS) return
    await waitForAllReplicas(one, site.lab.hosts())
    const results = await readResults()
    const failures = results.filter(isFailure)
    process.stdout.write(
      `two-sites: ${String(failures.length)} of ${String(results.length)} requests failed\n`,
    )
    expect.soft(failures).toEqual([])
    await expectFullSizePackets(one, site.lab.hosts(), POD_MTU)
    await waitForCommand('doctor', 'two-sites')
  })

  test("the first and the promoted servers open etcd's ports, only to each other in the tunnel", async () => {
    for (const host of [one, three])
      expect(await portsOf(host, two)).toEqual({
        tunnel: [2379, 2380, 6443, 10_250],
        besideTunnel: [],
        fromAdmin: [22, 6443],
        fromOutside: [],
      })
  })
})
