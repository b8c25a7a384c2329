import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { prepareK3sBinary } from './drover/k3s-binary.ts'
import { createLaptop, type Laptop } from './drover/laptop.ts'
import { dialTcp, reachablePortsFrom, udpSourcesReaching } from './drover/port-probes.ts'
import { ensureSharedReleaseBuild } from './drover/release.ts'
import type { Host } from './host.ts'
import { type Lab, type LabSpec, openLab } from './lab.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const PORTS = [22, 80, 443, 2379, 2380, 5001, 6443, 8443, 10_250, 10_256, 30_080]
/** Drover takes a documentation range as public. */
const PUBLIC = { name: 'br0', address: '203.0.113.1/24' }
const UNINSTALL = 'sh /opt/drover-coordinator/current/install-coordinator.sh --uninstall'

type Site = { lab: Lab; laptop: Laptop; up: (hosts: readonly Host[], more?: string) => string }

/** Opens a lab for the enclosing `describe`, with a laptop that may log in to all its hosts. */
const useSite = (name: string, { hosts = [], ...spec }: Omit<LabSpec, 'name'>): Site => {
  const site = {} as Site
  let work = ''
  beforeAll(async () => {
    work = mkdtempSync(join(tmpdir(), 'drover-up-'))
    const k3s = await prepareK3sBinary(work)
    process.stdout.write(`up-firewall: on ${k3s.description}\n`)
    const release = await ensureSharedReleaseBuild(join(work, 'out'))
    site.lab = await openLab({
      ...spec,
      name: `${name}-${String(process.pid)}`,
      hosts: hosts.map((host) => ({ ...host, node: !k3s.isReal, k3sReal: k3s.isReal })),
    })
    site.laptop = createLaptop(site.lab, { home: join(work, 'home'), k3s, release })
    for (const host of site.lab.hosts()) await site.laptop.trust(host)
    site.up = (some, more = '--yes') =>
      `drover up ${some.map(({ address }) => `root@${address}`).join(' ')} ${site.laptop.k3sOptions} ${more}`
  })
  afterAll(async () => {
    await site.lab.close()
    rmSync(work, { recursive: true, force: true })
  })
  return site
}

const expectBare = async (hosts: readonly Host[]): Promise<void> => {
  for (const host of hosts) expect((await host.sh('ls -d /opt/drover* /etc/drover*')).stdout).toBe('')
}

const stub = (host: Host, tool: string, script: string): Promise<string> =>
  host.must(`cat >/usr/local/sbin/${tool}; chmod +x /usr/local/sbin/${tool}`, {
    stdin: `#!/bin/sh\n${script}\n`,
  })

describe.skipIf(skipOrFail())('drover up on hosts with a public address and a routed private one', () => {
  const nics = [{ bridge: 'br0' }, { bridge: 'br1' }]
  const site = useSite('up-public', {
    bridges: [PUBLIC, { name: 'br1', address: '10.8.0.1/24' }],
    hosts: ['one', 'two', 'three'].map((name) => ({ name, nics })),
  })
  const firstTwo = (): readonly Host[] => site.lab.hosts().slice(0, 2)

  test('without a private network or WireGuard, it stops with the choices before anything is installed', async () => {
    const two = site.lab.host('two')
    await two.must('ip address flush dev eth1')
    if ((await two.sh('unshare -n ip link add wg0 type wireguard')).code === 0) return
    const { code, stderr } = await site.laptop.sh(site.up(firstTwo()))
    expect(stderr).toMatch(/has no WireGuard[^]*private network.*: drover up .* --no-wireguard\n/)
    expect(code).toBe(1)
    await expectBare(firstTwo())
  })

  test('the question names the private network and the firewall, or what --no-firewall leaves open', async () => {
    for (const host of site.lab.hosts())
      await host.must(`ip address flush dev eth1
ip address add ${host.address.replace('203.0.113', '10.8.0')}/32 dev eth1
ip route add 10.8.0.1 dev eth1
ip route add 10.8.0.0/16 via 10.8.0.1`)
    // The lab's router would let the laptop into the private network.
    await site.laptop.block('ip daddr 10.8.0.0/16')
    const asked = await site.laptop.sh(site.up(firstTwo(), ''))
    expect(asked.stdout).toMatch(/private network 10\.8\.0\.0\/16\n.*turn on a firewall.*--no-firewall/)
    const optedOut = await site.laptop.sh(site.up(firstTwo(), '--no-firewall'))
    expect(optedOut.stdout).toContain('leave all ports open on the public addresses')
    expect(optedOut.stderr).toMatch(/ --no-firewall --yes\n$/)
    await expectBare(firstTwo())
  })

  test("a host whose nft can't be installed is named with the command, before anything is installed", async () => {
    const two = site.lab.host('two')
    await two.must('mv /usr/sbin/nft /root')
    await stub(two, 'apt-get', 'echo no mirror >&2; exit 100')
    const { stderr } = await site.laptop.sh(site.up(firstTwo()))
    expect(stderr).toMatch(/lacks nft[^]*no mirror[^]*ssh root@\S+ apt-get install -y nftables/)
    await expectBare(firstTwo())
  })

  test('after an interruption, the same command installs nft and finishes the cluster', async () => {
    const two = site.lab.host('two')
    await stub(two, 'apt-get', 'cp /root/nft /usr/sbin')
    const terminal = site.laptop.onTerminal(`exec ${site.up(firstTwo())}`)
    await terminal.answer(/is enrolled/, '\u0003')
    await terminal.ended
    await two.must('flock /run/systemd/system rm /usr/sbin/nft; systemctl try-restart drover-agent || true')
    expect(await site.laptop.must(site.up(firstTwo()))).toContain('home is up: 2/2 nodes Ready')
    expect(await site.laptop.must('cat home.yaml')).toMatch(/node: 10\.8\.0\.0\/16/)
    expect(await site.laptop.must('cat .kube/config')).toContain('https://203.0.113.11:6443')
  })

  test('a later host joins, although a cloud firewall keeps the hosts from SSH to each other', async () => {
    const rule = 'chain in { type filter hook input priority 0; ip saddr != 203.0.113.2 tcp dport 22 drop; }'
    const three = site.lab.host('three')
    await three.must(`nft 'table inet cloud { ${rule}; }'`)
    expect(await site.laptop.must(site.up([three], '--yes --name home'))).toContain('3/3 nodes Ready')
    await three.must('nft delete table inet cloud')
  })

  test("a stranger reaches only SSH, the API and the coordinator's port", async () => {
    const { lab } = site
    const reached = lab.hosts().map(({ address }) => reachablePortsFrom(lab.stranger, address, PORTS))
    expect(await Promise.all(reached)).toEqual([[22, 6443, 8443], [22], [22]])
    for (const host of lab.hosts()) expect(await udpSourcesReaching(host, 8472, [lab.stranger])).toEqual([])
  })

  test('a plan without the firewall warns of the open ports', async () => {
    const { stdout } = await site.laptop.sh(
      "{ cat home.yaml; echo 'firewall: false'; } >open.yaml; drover plan -f open.yaml",
    )
    expect(stdout.replaceAll(/\s+/g, ' ')).toContain('anyone can reach VXLAN (8472/udp), the kubelet')
  })
})

describe.skipIf(skipOrFail())('drover up on a single public host behind a jump host', () => {
  // A single host's fallback link has addresses in 203.0.113.0/24.
  const site = useSite('up-single', {
    bridges: [{ ...PUBLIC, address: '192.0.2.1/24' }],
    hosts: [{ name: 'one' }, { name: 'jump' }],
  })

  test('the firewall is confirmed although no other machine can test it', async () => {
    const one = site.lab.host('one')
    site.laptop.configureSsh(`Host ${one.address}\n  ProxyJump root@${site.lab.host('jump').address}`)
    await site.laptop.block(`ip daddr ${one.address}`)
    expect(await site.laptop.must(site.up([one]))).toMatch(/1\/1 nodes Ready[^]*ssh -N/)
    expect(await reachablePortsFrom(site.lab.stranger, one.address, PORTS)).toEqual([22, 6443, 8443])
  })
})

describe.skipIf(skipOrFail())('drover up on hosts with firewalld, with ufw and with neither', () => {
  const site = useSite('up-mixed', {
    hosts: [
      { name: 'one', installed: ['firewalld', 'libpam-systemd'] },
      { name: 'two', installed: ['ufw'] },
      { name: 'three' },
    ],
  })
  const zones = (): Promise<string> =>
    site.lab.host('one').must('firewall-cmd --list-ports; firewall-cmd --permanent --list-ports')

  test('the openings are listed before the question, and a no opens nothing', async () => {
    await site.lab.host('one').must('systemctl enable --now firewalld')
    await site.lab.host('two').must('ufw allow 22/tcp; ufw --force enable')
    const { stdout } = await site.laptop.sh(site.up(site.lab.hosts(), ''))
    expect(stdout).toMatch(
      /open TCP port 8443 in firewalld[^]*in ufw on root@10\.0\.0\.12\n.*in firewalld on/,
    )
    expect((await zones()).trim()).toBe('')
  })

  test("with a spec that has no firewall, --yes doesn't start k3s behind closed ports", async () => {
    const one = site.lab.host('one')
    const version = site.laptop.k3sOptions.split(' ').at(-1) ?? ''
    await site.laptop.must(
      `echo '{cluster: home, k3s: {version: ${version}, origin: cache}, servers: {names: [one]}, firewall: false}' >own.yaml`,
    )
    const { code, stderr } = await site.laptop.sh(site.up([one], '--yes -f own.yaml'))
    expect(stderr).toContain("a host's own firewall may block the cluster")
    expect(code).toBe(3)
    expect(await zones()).toBe('8443/tcp\n8443/tcp\n')
  })

  test('--yes creates a cluster whose nodes reach each other, and both firewalls stay on', async () => {
    expect(await site.laptop.must(site.up(site.lab.hosts()))).toContain('3/3 nodes Ready, 3 servers')
    await site.laptop.must('kubectl get nodes; drover check network home')
    await site.lab.host('one').must('firewall-cmd --state')
    expect(await site.lab.host('two').must('ufw status')).toContain('Status: active')
    expect(await reachablePortsFrom(site.lab.stranger, '10.0.0.11', PORTS)).toEqual([22, 6443, 8443])
  })

  test('uninstalling the coordinator closes its port in the zone', async () => {
    await site.lab.host('one').must(UNINSTALL)
    expect((await zones()).trim()).toBe('')
  })
})

/**
 * Rules of the kind that Oracle Cloud's Ubuntu images have. Only root may reach the boot volume's iSCSI
 * target.
 */
const CLOUD_RULES = `# The cloud image wrote this file.
*filter
:INPUT ACCEPT [0:0]
:FORWARD ACCEPT [0:0]
:OUTPUT ACCEPT [463:49013]
:InstanceServices - [0:0]
-A INPUT -m state --state RELATED,ESTABLISHED -j ACCEPT
-A INPUT -p icmp -j ACCEPT
-A INPUT -i lo -j ACCEPT
-A INPUT -p tcp -m state --state NEW -m tcp --dport 22 -j ACCEPT
-A INPUT -j REJECT --reject-with icmp-host-prohibited
-A FORWARD -j REJECT --reject-with icmp-host-prohibited
-A OUTPUT -d 169.254.0.0/16 -j InstanceServices
-A InstanceServices -d 169.254.2.0/24 -p tcp -m owner --uid-owner 0 -m tcp --dport 3260 -j ACCEPT
-A InstanceServices -d 169.254.0.0/16 -p tcp -m tcp -j REJECT --reject-with tcp-reset
COMMIT
`

describe.skipIf(skipOrFail())('drover up on hosts whose saved iptables rules reject all but SSH', () => {
  const site = useSite('up-iptables', {
    hosts: ['one', 'two'].map((name) => ({ name, installed: ['iptables-persistent'] })),
  })
  const rulesIn = (text: string): readonly string[] =>
    text.split('\n').filter((line) => line.startsWith('-A'))
  const expectMerged = async (host: Host): Promise<void> => {
    const saved = await host.must('cat /etc/iptables/rules.v4')
    expect(saved.replaceAll(/^.*--comment drover.*\n/gm, '')).toBe(CLOUD_RULES)
    const loaded = await host.must('iptables -S')
    expect(rulesIn(loaded)).toEqual(expect.arrayContaining([...rulesIn(saved)]))
    for (const text of [saved, loaded]) {
      expect(text).toMatch(/-A FORWARD -d 10\.42\.0\.0\/15 .*drover[^]*-A FORWARD -j REJECT/)
      expect(text).not.toMatch(/-A (INPUT|FORWARD) -j REJECT[^]*-A \1 .*drover/)
    }
  }

  test('--yes adds accept rules ahead of both rejects, and keeps all others', async () => {
    for (const host of site.lab.hosts())
      await host.must(
        'cat >/etc/iptables/rules.v4; systemctl enable netfilter-persistent; netfilter-persistent start',
        {
          stdin: CLOUD_RULES,
        },
      )
    expect(await site.laptop.must(site.up(site.lab.hosts()))).toMatch(/security list[^]*2\/2 nodes Ready/)
    await site.laptop.must('drover check network home')
    for (const host of site.lab.hosts()) await expectMerged(host)
  })

  test('after a reboot, the same rules are loaded and the nodes reach each other', async () => {
    const one = site.lab.host('one')
    const two = site.lab.host('two')
    await one.powerCut()
    await one.boot()
    for (const port of [6443, 8443])
      await until(
        `port ${String(port)}`,
        async () => (await dialTcp(two, one.address, port)) === 'open' || null,
      )
    await expectMerged(one)
    expect(await reachablePortsFrom(site.lab.stranger, one.address, PORTS)).toEqual([22, 6443, 8443])
    await until(
      'the network',
      async () => (await site.laptop.sh('drover check network home')).code === 0 || null,
    )
  })

  test('deleting the cluster and uninstalling the coordinator restore the rules byte for byte', async () => {
    await site.laptop.must('drover delete cluster home --confirm home --wait')
    await site.lab.host('one').must(UNINSTALL)
    for (const host of site.lab.hosts()) {
      expect(await host.must('cat /etc/iptables/rules.v4')).toBe(CLOUD_RULES)
      expect(rulesIn(await host.must('iptables -S'))).toEqual(rulesIn(CLOUD_RULES))
    }
  })
})
