import { NetworkCheckSchema } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { applySpec, planSpec } from './drover/example-specs.ts'
import { reachablePortsFrom } from './drover/port-probes.ts'
import { openSite, type Site } from './drover/site.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const PORTS = [22, 80, 179, 6443, 9999, 10_250]

const specOf = (site: Site, more: object) => ({
  cluster: 'net',
  k3s: { version: site.k3s.version, origin: 'cache' },
  servers: { names: ['one'] },
  agents: { names: ['two'] },
  serverOptions: { disable: ['coredns', 'local-storage', 'metrics-server', 'servicelb', 'traefik'] },
  ...more,
})

const enrol = (site: Site): Promise<unknown> =>
  Promise.all(site.lab.hosts().map(async (host) => (await site.join(host), site.inventory(host.name))))

describe.skipIf(skipOrFail())(
  'a dual-stack firewall, beside ufw on one host and firewalld on the other',
  () => {
    let site: Site
    let one: Host
    let two: Host
    const spec = (network: object = {}) =>
      specOf(site, {
        network: { pods: '10.42.0.0/16,fd00:42::/56', services: '10.43.0.0/16,fd00:43::/112', ...network },
        firewall: { admins: ['10.0.0.2/32', 'fd0a::2/128'], expose: [{ ports: [80], to: 'anyone' }] },
      })

    beforeAll(async () => {
      const installed = ['ufw', 'firewalld', 'libpam-systemd']
      site = await openSite({ name: 'firewall6', hosts: { one: null, two: null }, installed })
      one = site.lab.host('one')
      two = site.lab.host('two')
      await site.lab.router.exec(['ip', 'address', 'add', 'fd0a::1/64', 'dev', 'br0', 'nodad'])
      await site.lab.admin.exec(['ip', 'address', 'add', 'fd0a::2/64', 'dev', 'eth0', 'nodad'])
      for (const host of [one, two])
        await host.must(`ip address add ${host.address.replace('10.0.0.', 'fd0a::')}/64 dev eth0 nodad
        ip -6 route add default via fd0a::1`)
      await one.must(
        'systemctl disable --now firewalld; ufw allow 22/tcp; ufw allow 9999/tcp; ufw --force enable',
      )
      await two.must('systemctl enable --now firewalld')
      await enrol(site)
    })
    afterAll(() => site.close())

    test('the plan finds the pod network blocked in IPv6 too', async () => {
      const without = { ...spec(), firewall: false }
      // A host listens for probes only while it runs no step.
      const text = await until('a plan with a probe of UDP', async () => {
        const planned = (await planSpec(site, without)).text
        return planned.includes('8472/udp') ? planned : null
      })
      expect(text).toContain('8472/udp over IPv6 (pod network (vxlan)) on one is unreachable from two')
    })

    test('over IPv6, members, admins and others reach only their own ports, and ping works', async () => {
      await applySpec(site, spec())
      expect(await reachablePortsFrom(two, 'fd0a::11', PORTS)).toEqual([80, 6443, 10_250])
      expect(await reachablePortsFrom(one, 'fd0a::12', PORTS)).toEqual([80, 10_250])
      for (const ip of ['fd0a::11', 'fd0a::12']) {
        expect(await reachablePortsFrom(site.lab.admin, ip, PORTS)).toEqual([22, 80])
        expect(await reachablePortsFrom(site.lab.router, ip, PORTS)).toEqual([80])
      }
      await one.must('ping -c 1 -s 3000 fd0a::12')
      await two.must('ping -c 1 -s 3000 fd0a::11')
      expect(await one.must('ufw status')).toContain('fd00:42::/56')
      expect(await two.must('firewall-cmd --info-policy drover-pods')).toContain('fd00:42::/56')
    })

    test.skipIf(process.env['K3S_BIN'] !== undefined)(
      "Calico's rules are accepted by all three firewalls (needs the stand-in, whose Nodes are Ready without a CNI)",
      async () => {
        const calico = spec({ flannel: 'none', cni: 'calico' })
        expect(await applySpec(site, calico)).toContain('the CNI changes from flannel to Calico')
        expect(await reachablePortsFrom(one, 'fd0a::12', PORTS)).toEqual([80, 179, 10_250])
        expect(await reachablePortsFrom(two, 'fd0a::11', PORTS)).toEqual([80, 179, 6443, 10_250])
        expect(await two.must('firewall-cmd --info-policy drover')).toContain('protocol value="4"')
        expect((await planSpec(site, calico)).text).toContain('Nothing to do')
      },
    )
  },
)

describe.skipIf(skipOrFail())('the firewall of two hosts that see each other only through NAT', () => {
  let site: Site
  let one: Host
  let two: Host
  /** The host translates its external address itself, and nobody has a route to its private one. */
  const hideBehindNat = (host: Host, own: string, [external, peer]: readonly string[]): Promise<string> =>
    host.must(`ip link add private type bridge; ip address add ${own}/24 dev private; ip link set private up
      for chain in PREROUTING OUTPUT; do iptables -t nat -A $chain -d ${String(external)} -j DNAT --to ${own}; done
      iptables -t nat -A POSTROUTING -d ${String(peer)} -j SNAT --to ${String(external)}
      ip route add ${String(peer)} via ${host === one ? two.address : one.address}`)

  beforeAll(async () => {
    site = await openSite({ name: 'firewall-nat', hosts: { one: null, two: null } })
    one = site.lab.host('one')
    two = site.lab.host('two')
    await hideBehindNat(one, '172.31.0.11', ['10.0.0.111', '10.0.0.112'])
    await hideBehindNat(two, '192.168.7.12', ['10.0.0.112', '10.0.0.111'])
    await site.lab.admin.exec(['ip', 'route', 'add', '10.0.0.111', 'via', one.address])
    await site.lab.admin.exec(['ip', 'route', 'add', '10.0.0.112', 'via', two.address])
    await enrol(site)
  })
  afterAll(() => site.close())

  test('the rules are tested at the external addresses, and admit those', async () => {
    const nodes = {
      one: { address: '172.31.0.11', interface: 'eth0', options: { 'node-external-ip': '10.0.0.111' } },
      two: { address: '192.168.7.12', interface: 'eth0', options: { 'node-external-ip': '10.0.0.112' } },
    }
    const options = { 'flannel-external-ip': true }
    await applySpec(site, specOf(site, { nodes, options, firewall: { admins: ['10.0.0.2/32'] } }))
    expect(await reachablePortsFrom(two, '10.0.0.111', PORTS)).toEqual([6443, 10_250])
    expect(await reachablePortsFrom(two, one.address, PORTS)).toEqual([])
    const { stdout } = await site.drover(['check', 'network', 'net', '-o', 'json'])
    const { paths } = NetworkCheckSchema.parse(JSON.parse(stdout))
    expect(paths.flatMap(({ ports }) => ports.map(({ state }) => state))).toEqual(['open', 'open', 'open'])
  })
})
