import { NetworkCheckSchema, TopologySchema } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { applySpec, loadExampleSpec } from './drover/example-specs.ts'
import { reachablePortsFrom } from './drover/port-probes.ts'
import { openSite, type Site } from './drover/site.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const PORTS = [22, 80, 6443, 10_250]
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

describe.skipIf(skipOrFail())('two-sites.yaml on WireGuard', () => {
  let site: Site
  let [server, worker] = [] as unknown as [Host, Host]
  const waitForHealthyPaths = (): Promise<true> =>
    until(
      'all paths to be fine',
      async () => (await site.drover(['check', 'network', 'two-sites'])).code === 0 || null,
      { limitMs: 120_000 },
    )

  beforeAll(async () => {
    site = await openSite({
      name: 'sites',
      hosts: { server: null, worker: null },
      installed: ['wireguard-tools', 'wireguard-go'],
    })
    ;[server, worker] = [site.lab.host('server'), site.lab.host('worker')]
    await joinByWireguard([server, worker])
    for (const host of [server, worker]) await site.join(host, '--label', `role=${host.name}`)
    await Promise.all([server, worker].map(({ name }) => site.inventory(name)))
    const example = await loadExampleSpec(site, 'two-sites')
    await applySpec(site, { ...example, servers: { select: { role: 'server' } }, network: { node: 'wg0' } })
  })
  afterAll(() => site.close())

  test('nodes use the WireGuard interface and reach each other only through it', async () => {
    const { hosts } = TopologySchema.parse(
      JSON.parse(await site.must(['get', 'topology', 'two-sites', '-o', 'json'])),
    )
    expect(hosts[0]?.links).toMatchObject([
      { iface: 'wg0', kind: 'vpn', mtu: 1420, rejected: [{ iface: 'eth0' }] },
    ])
    expect(await reachablePortsFrom(worker, inTunnel(server), PORTS)).toEqual([6443, 10_250])
    expect(await reachablePortsFrom(worker, server.address, PORTS)).toEqual([])
    expect(await reachablePortsFrom(site.lab.stranger, worker.address, PORTS)).toEqual([80])
    await waitForHealthyPaths()
  })

  test.runIf(process.env['K3S_BIN'] !== undefined)(
    "the pod network's MTU accounts for the WireGuard tunnel's overhead",
    async () => {
      const { paths } = NetworkCheckSchema.parse(
        JSON.parse(await site.must(['check', 'network', 'two-sites', '-o', 'json'])),
      )
      expect(paths.map(({ overlay }) => overlay?.pathMtu)).toEqual([1_370, 1_370])
    },
  )

  test('the WireGuard tunnel reconnects through the firewall after conntrack is flushed', async () => {
    await worker.powerCut()
    await server.must('conntrack -F')
    await worker.boot()
    await until(
      'the API through the tunnel',
      async () => (await reachablePortsFrom(worker, inTunnel(server), [6443])).length > 0 || null,
    )
    expect(await reachablePortsFrom(worker, server.address, [6443])).toEqual([])
    await waitForHealthyPaths()
  })
})
