import { TopologySchema } from '@drover/protocol'
import { describe, expect, onTestFinished, test } from 'vitest'
import { applySpec } from './drover/example-specs.ts'
import { reachablePortsFrom } from './drover/port-probes.ts'
import { openSite, type Site } from './drover/site.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'

const PORTS = [22, 80, 6443, 10_250]
const HAS_BONDS =
  'ip link add trial type bond && ip link add link trial name trial.7 type vlan id 7 && ip link del trial'

/** Returns a host's address in 10.N.0.0/24. */
const inNetwork = (n: number, { address }: Host): string => address.replace('10.0.0.', `10.${String(n)}.0.`)

const open = async (name: string): Promise<readonly [Site, Host, Host]> => {
  const site = await openSite({ name, hosts: { server: null, worker: null }, nics: 3 })
  onTestFinished(async () => {
    await site.close()
  })
  return [site, site.lab.host('server'), site.lab.host('worker')]
}

/** Creates a cluster with the given node network, and returns the server's links from the topology. */
const createCluster = async (site: Site, node: string): Promise<unknown> => {
  for (const name of ['server', 'worker']) await site.join(site.lab.host(name))
  await Promise.all(['server', 'worker'].map(site.inventory))
  await applySpec(site, {
    cluster: 'three',
    k3s: { version: site.k3s.version, origin: 'cache' },
    servers: { names: ['server'] },
    agents: { names: ['worker'] },
    network: { node, external: 'eth0' },
    firewall: { admins: [`${site.lab.admin.address}/32`], expose: [{ ports: [80], to: 'anyone' }] },
    options: { disable: ['coredns', 'local-storage', 'metrics-server', 'servicelb', 'traefik'] },
  })
  const output = await site.must(['get', 'topology', 'three', '-o', 'json'])
  return TopologySchema.parse(JSON.parse(output)).hosts[0]?.links
}

describe.skipIf(skipOrFail())('hosts with three NICs', () => {
  test('nodes use the network named in the spec, even when another one has a second default route', async () => {
    const [site, server, worker] = await open('three')
    for (const host of [server, worker]) await host.must('ip route add default via 10.10.0.1 metric 200')
    expect(await createCluster(site, '10.20.0.0/24')).toMatchObject([
      { use: 'node', iface: 'eth2', gateway: null, rejected: [{ iface: 'eth0' }, { iface: 'eth1' }] },
      { use: 'external', iface: 'eth0', gateway: '10.0.0.1' },
    ])
    expect(await reachablePortsFrom(worker, inNetwork(20, server), PORTS)).toEqual([80, 6443, 10_250])
    expect(await reachablePortsFrom(worker, inNetwork(10, server), PORTS)).toEqual([80])
    expect(await reachablePortsFrom(worker, server.address, PORTS)).toEqual([80])
    expect(await reachablePortsFrom(site.lab.admin, server.address, PORTS)).toEqual([22, 80])
    expect(await site.must(['check', 'network', 'three'])).toContain('2 of 2 paths')
  })

  test('nodes use a VLAN on a two-NIC bond, not the bond itself', async ({ skip }) => {
    const [site, server, worker] = await open('bond')
    skip((await server.sh(HAS_BONDS)).code !== 0, 'this kernel has no bonds or no VLANs')
    for (const host of [server, worker])
      await host.must(`set -e
        rm /etc/systemd/network/10-eth[12].network; networkctl reload
        ip link add bond0 type bond mode active-backup miimon 100
        for nic in eth1 eth2; do ip addr flush $nic; ip link set $nic down; ip link set $nic master bond0; done
        ip link add link bond0 name bond0.7 type vlan id 7
        ip addr add ${inNetwork(10, host)}/24 dev bond0; ip link set bond0 up
        ip addr add ${inNetwork(7, host)}/24 dev bond0.7; ip link set bond0.7 up`)
    expect(await createCluster(site, 'bond0.7')).toMatchObject([
      { iface: 'bond0.7', kind: 'vlan', mtu: 1500, rejected: [{ iface: 'eth0' }, { iface: 'bond0' }] },
      { use: 'external', iface: 'eth0' },
    ])
    expect(await reachablePortsFrom(worker, inNetwork(7, server), PORTS)).toEqual([80, 6443, 10_250])
    expect(await reachablePortsFrom(worker, inNetwork(10, server), PORTS)).toEqual([80])
    expect(await site.must(['check', 'network', 'three'])).toContain('2 of 2 paths')
  })
})
