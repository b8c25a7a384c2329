import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { bridgeCniManifest } from './drover/bridge-cni.ts'
import { applySpec, planSpec } from './drover/example-specs.ts'
import { POD_PORT, startTestPod } from './drover/pods.ts'
import { dialTcp, reachablePortsFrom, udpSourcesReaching } from './drover/port-probes.ts'
import { openSite, type Site } from './drover/site.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const IS_REAL = process.env['K3S_BIN'] !== undefined
if (!IS_REAL) process.stdout.write('cni: only the clean-up is tested, because the stand-in runs no CNI\n')

/** Links, rules, routes and files with the names that Cilium and Calico use. */
const IMITATE_CNIS = `
  ip link add cilium_host type veth peer name cilium_net
  ip link add cilium_vxlan type vxlan id 7 dstport 8473
  ip link add vxlan.calico type vxlan id 4096 dstport 4789
  ip link add cali0123456789a type veth peer name lxc0123456789ab
  for tool in iptables ip6tables; do
    $tool -t raw -N CILIUM_PRE_raw; $tool -t raw -A CILIUM_PRE_raw -m mark --mark 0x200 -j ACCEPT
    $tool -t raw -A PREROUTING -m comment --comment 'cilium-feeder: CILIUM_PRE_raw' -j CILIUM_PRE_raw
    $tool -N cali-INPUT; $tool -A INPUT -m comment --comment cali:Cz_u1IQiXIMmKD4c -j cali-INPUT
    $tool -A FORWARD -m comment --comment cali:S93hcgKJrXEqnTfs -m mark --mark 0x10000 -j ACCEPT
  done
  nft add table ip calico
  mkdir -p /run/calico /etc/cni/net.d; ip route add blackhole 10.42.99.0/26 proto 80
  touch /etc/cni/net.d/calico-kubeconfig`

/** The same of the user's own, with similar names. */
const ADD_OWN = `
  ip link add lxcbr0 type bridge; ip link add california type bridge
  iptables -A INPUT -p tcp --dport 4240 -m comment --comment 'for cilium and cali-x' -j ACCEPT
  ip route add blackhole 192.0.2.0/24 proto bird; touch /etc/cni/net.d/cilium-notes.txt`

const tracesOn = async (host: Host): Promise<readonly string[]> =>
  (
    await host.must(`{ ls /sys/class/net /etc/cni/net.d; iptables-save; ip6tables-save; nft list tables; ip route; } |
      grep -iE 'cilium|cali|lxc|blackhole' | sed 's/ *$//'`)
  )
    .trim()
    .split('\n')

const OWN = [
  'cilium-notes.txt',
  'california',
  'lxcbr0',
  '-A INPUT -p tcp -m tcp --dport 4240 -m comment --comment "for cilium and cali-x" -j ACCEPT',
  'blackhole 192.0.2.0/24 proto bird',
]

describe.skipIf(skipOrFail())('a cluster without flannel', () => {
  let site: Site
  let one: Host
  let two: Host
  beforeAll(async () => {
    site = await openSite({ name: 'cni', hosts: { one: 'server', two: 'worker' } })
    one = site.lab.host('one')
    two = site.lab.host('two')
  })
  afterAll(() => site.close())

  const spec = (more: object = {}) => ({
    cluster: 'net',
    k3s: { version: site.k3s.version, origin: 'cache' },
    servers: { names: ['one'] },
    agents: { names: ['two'] },
    network: { flannel: 'none' },
    options: {
      disable: ['local-storage', 'metrics-server', 'servicelb', 'traefik'],
      'disable-network-policy': true,
    },
    ...more,
  })
  const manifest = (): string => bridgeCniManifest([one.address, two.address])
  const untilStatus = (pattern: RegExp): Promise<string> =>
    until(
      `a status with ${String(pattern)}`,
      async () => {
        const text = (await site.drover(['status', 'net'])).stdout.replaceAll(/\s+/g, ' ')
        return pattern.test(text) ? text : null
      },
      { limitMs: 400_000, everyMs: 3_000 },
    )

  test.runIf(IS_REAL)('the run waits for a CNI, which is installed with the kubeconfig', async () => {
    expect((await planSpec(site, spec())).text).toContain('no add-on installs a CNI')
    await site.must(['apply', '-f', site.spec('by-hand', JSON.stringify(spec())), '--yes'])
    const status = await untilStatus(/one, two[^;]*can't be Ready without a CNI/)
    expect(status).toContain('drover kubeconfig net already works')
    const kubeconfig = join(site.adminDir, 'kubeconfig')
    const file = join(site.adminDir, 'cni.json')
    writeFileSync(kubeconfig, await site.must(['kubeconfig', 'net']))
    writeFileSync(file, manifest())
    await site.kubectl(kubeconfig, 'apply', '-f', file)
    await untilStatus(/net is healthy: 2\/2 nodes Ready/)
  })

  test.runIf(IS_REAL)('the status names a CNI that has gone', async () => {
    await two.must('mv /etc/cni/net.d/10-lab.conflist /root')
    expect(await untilStatus(/two isn't Ready, because flannel is off/)).toContain('install a CNI')
    await two.must('mv /root/10-lab.conflist /etc/cni/net.d')
  })

  test("k3s-killall.sh and an uninstall remove Cilium's and Calico's links and rules, and no others", async () => {
    if (!IS_REAL) await applySpec(site, spec())
    for (const host of [one, two]) await host.must(`${IMITATE_CNIS}${ADD_OWN}`)
    await two.must('/usr/local/bin/k3s-killall.sh')
    expect(await tracesOn(two)).toEqual(['calico-kubeconfig', ...OWN])
    await site.must(['delete', 'cluster', 'net', '--confirm', 'net', '--wait'], { timeoutMs: 280_000 })
    for (const host of [one, two]) expect(await tracesOn(host)).toEqual(OWN)
  })

  test.runIf(IS_REAL)(
    'a bootstrap add-on makes the Nodes Ready, and its pods pass the firewall',
    async () => {
      for (const host of [one, two]) await host.must('rm /etc/cni/net.d/10-lab.conflist')
      const wanted = spec({
        network: { flannel: 'none', cni: 'calico' },
        firewall: { admins: [`${site.lab.admin.address}/32`] },
        addons: [{ name: 'bridge', bootstrap: true, manifest: manifest() }],
      })
      expect(await applySpec(site, wanted)).toContain('net is ready')
      const near = await startTestPod({ on: one, server: one, isReal: true, index: 0, hostPorts: [] })
      const far = await startTestPod({ on: two, server: one, isReal: true, index: 1, hostPorts: [] })
      expect([await dialTcp(far, near.ip, POD_PORT), await dialTcp(two, near.ip, POD_PORT)]).toEqual([
        'open',
        'open',
      ])
      const ports = [22, 179, 5473, 6443, 9999]
      expect(await reachablePortsFrom(far, one.address, ports)).toEqual([179, 5473, 6443])
      expect(await reachablePortsFrom(site.lab.stranger, one.address, ports)).toEqual([])
      expect(await udpSourcesReaching(one, 4789, [two, far, site.lab.stranger])).toEqual([two.address])
      await site.lab.router.exec(['ip', 'route', 'replace', '10.42.0.0/16', 'via', one.address])
      expect(await dialTcp(site.lab.stranger, near.ip, POD_PORT)).toBe('filtered')
      expect((await planSpec(site, wanted)).text).toContain('Nothing to do')
    },
  )
})
