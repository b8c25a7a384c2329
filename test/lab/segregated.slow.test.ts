import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { stdoutOrThrow } from './command.ts'
import { applySpec, loadExampleSpec, skipWithoutWorkloads } from './drover/example-specs.ts'
import { readBootCount } from './drover/maintenance-lab.ts'
import { dialTcp, httpStatusAt, reachablePortsFrom, udpSourcesReaching } from './drover/port-probes.ts'
import { openSite, type Site } from './drover/site.ts'
import {
  deployWebApp,
  enterClient,
  expectFullSizePackets,
  isFailure,
  waitForAllReplicas,
  watchClient,
} from './drover/web-app.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const FIREWALLD = {
  setUp: 'systemctl enable --now firewalld',
  isOn: 'firewall-cmd --state',
  reload: 'firewall-cmd --reload',
}
const UFW = {
  setUp: 'systemctl disable --now firewalld; ufw allow 22/tcp; ufw --force enable',
  isOn: "ufw status | grep -qx 'Status: active'",
  reload: 'ufw reload',
}
const frontEndOf = ({ name }: Host) => (name === 'three' ? UFW : FIREWALLD)

const PORTS = [22, 80, 443, 2379, 2380, 3260, 6379, 6443, 8086, 8125, 9093, 9095, 9500, 10_250, 30_080]
const FOR_ANYONE = [80, 443, 6379, 8125, 9095]
const forAnyoneAnd = (...ports: readonly number[]): readonly number[] =>
  PORTS.filter((port) => FOR_ANYONE.includes(port) || ports.includes(port))
/** Of the server, which has the API, and the two agents. */
const EXPECTED_PORTS = [[6443], [], []].map((api) => ({
  fromNode: {
    clusterNic: forAnyoneAnd(...api, 8086, 9093, 10_250),
    thirdNic: FOR_ANYONE,
    externalNic: FOR_ANYONE,
  },
  admins: forAnyoneAnd(22, ...api),
  outside: FOR_ANYONE,
  vxlanFromOtherNetworks: [],
  telegrafUdp: ['198.51.100.9'],
}))

/** A host's address on eth1, the cluster's network, or on eth2, which the spec doesn't name. */
const onNic = (nic: 1 | 2, { address }: Host): string => address.replace('10.0.0.', `10.${String(nic)}0.0.`)

/**
 * Records the bridge ports on which the hosts send traffic for pods and Services, in VXLAN or bare. The port
 * of the Nth host's ethM is hNnM. The tests' own probes of port 8472 are too short to count.
 */
const WATCH_POD_TRAFFIC = `table bridge lab-pods {
  set ports { type ifname; flags dynamic; counter; }
  chain watch {
    type filter hook prerouting priority 0;
    udp dport 8472 udp length > 50 update @ports { iifname }
    ip daddr 10.42.0.0/15 update @ports { iifname }
  }
}`
const CLUSTER_NICS = ['h1n1', 'h2n1', 'h3n1']

describe.skipIf(skipOrFail() || skipWithoutWorkloads('segregated.yaml'))(
  'segregated.yaml on hosts with three NICs, no default route, and firewalld or ufw',
  () => {
    let site: Site
    let hosts: readonly Host[] = []
    let server: Host
    const nft = async (script: string): Promise<string> =>
      stdoutOrThrow(['nft'], await site.lab.router.exec(['nft', '-f', '-'], { stdin: script }))

    /** Checks host ports, outbound traffic, DNS, the Service and Drover's own health checks. */
    const expectWorkingCluster = async (): Promise<void> => {
      const { stranger } = site.lab
      for (const host of hosts) {
        await until(
          `port 80 of ${host.name} to answer the outside`,
          async () => (await httpStatusAt(stranger, `http://${host.address}/etc/hostname`)) === 200 || null,
          { limitMs: 240_000 },
        )
        // Flannel would restore flushed masquerading rules too, but much later than the host ports are back.
        const client = await enterClient(server, host)
        expect(await dialTcp(client, stranger.address, 80)).toBe('refused')
        await host.must(frontEndOf(host).isOn)
        expect(await host.must('ip -4 route show default')).toMatch(/^default via 203\.0\.113\.255 .*\n$/)
      }
      await waitForAllReplicas(server, hosts)
      await expectFullSizePackets(server, hosts, 1_450)
      const doctor = () => site.drover(['doctor', 'segregated'])
      await until('a healthy cluster', async () => (await doctor()).code === 0 || null, {
        limitMs: 240_000,
        everyMs: 5000,
        saw: async () => (await doctor()).stdout,
      })
    }

    /** Returns the bridge ports that have carried pod traffic since the last call. */
    const takePodTraffic = async (): Promise<readonly string[]> => {
      const seen = await nft('list set bridge lab-pods ports')
      await nft('flush set bridge lab-pods ports')
      process.stdout.write(`segregated: ${seen.replaceAll(/\s+/g, ' ')}\n`)
      return (seen.match(/h\dn\d/g) ?? []).toSorted()
    }

    const portsOf = async (host: Host) => {
      const { admin, stranger } = site.lab
      const peer = host === server ? site.lab.host('two') : server
      const [clusterNic, thirdNic, externalNic, admins, outside] = await Promise.all([
        ...[onNic(1, host), onNic(2, host), host.address].map((ip) => reachablePortsFrom(peer, ip, PORTS)),
        ...[admin, stranger].map((from) => reachablePortsFrom(from, host.address, PORTS)),
      ])
      const vxlan = [
        ...(await udpSourcesReaching(host, 8472, [peer, admin, stranger])),
        ...(await udpSourcesReaching({ ...host, address: onNic(2, host) }, 8472, [peer])),
      ]
      return {
        fromNode: { clusterNic, thirdNic, externalNic },
        admins,
        outside,
        vxlanFromOtherNetworks: vxlan.filter((ip) => !ip.startsWith('10.10.0.')),
        telegrafUdp: await udpSourcesReaching(host, 8125, [stranger]),
      }
    }

    beforeAll(async () => {
      site = await openSite({
        name: 'seg-pods',
        hosts: { one: null, two: null, three: null },
        nics: 3,
        defaultRoute: false,
        installed: ['firewalld', 'libpam-systemd', 'ufw'],
      })
      hosts = site.lab.hosts()
      server = site.lab.host('one')
      await nft(WATCH_POD_TRAFFIC)
      for (const host of hosts) {
        const toClients = `[Route]\nDestination=${site.lab.stranger.address}/32\nGateway=${site.lab.gateway}\n`
        await host.writeFile('/etc/systemd/network/10-eth0.network.d/clients.conf', toClients)
        await host.must(`networkctl reload; ${frontEndOf(host).setUp}`)
        await site.join(host, '--label', `role=${host === server ? 'server' : 'worker'}`)
      }
      await Promise.all(hosts.map(({ name }) => site.inventory(name)))
    })
    afterAll(() => site.close())

    test("an application answers, and pod traffic uses only the cluster's NIC", async () => {
      const example = await loadExampleSpec(site, 'segregated')
      await applySpec(site, {
        ...example,
        servers: { select: { role: 'server' } },
        network: { node: '10.10.0.0/24', external: '10.0.0.0/24' },
        // Not every build of k3s has the embedded registry. port-matrix.slow.test.ts checks its ports.
        options: { ...(example['options'] as object), 'embedded-registry': false },
      })
      await deployWebApp(server, hosts.length)
      await expectWorkingCluster()
      expect(await takePodTraffic()).toEqual(CLUSTER_NICS)
    })

    test('nodes on each network, admins and outsiders reach only their ports', async () => {
      expect(await Promise.all(hosts.map(portsOf))).toEqual(EXPECTED_PORTS)
    })

    test("all of that holds after the hosts' own firewalls are reloaded", async () => {
      const clients = await Promise.all(hosts.map(watchClient))
      await Promise.all(hosts.map((host) => host.must(frontEndOf(host).reload)))
      await expectWorkingCluster()
      expect(await takePodTraffic()).toEqual(CLUSTER_NICS)
      const failures = await Promise.all(clients.map(async (read) => (await read()).filter(isFailure)))
      process.stdout.write(`segregated: failed requests after the reload: ${JSON.stringify(failures)}\n`)
      expect(await Promise.all(hosts.map(portsOf))).toEqual(EXPECTED_PORTS)
    })

    test('Services come back on a host where a reload has interrupted kube-proxy', async () => {
      const two = site.lab.host('two')
      await two.must('iptables -t nat -F KUBE-SERVICES')
      const hasRules = async () => (await two.must('iptables -t nat -S KUBE-SERVICES')).includes('KUBE-SVC')
      expect(await until("kube-proxy's rules", async () => (await hasRules()) || null)).toBe(true)
    })

    test('all of that holds after a reboot of each host', async () => {
      const before = hosts.map(readBootCount)
      await site.must(['reboot', 'segregated', '--yes', '--wait'], { timeoutMs: 1_200_000 })
      expect(hosts.map(readBootCount)).toEqual(before.map((count) => count + 1))
      await expectWorkingCluster()
      expect(await takePodTraffic()).toEqual(CLUSTER_NICS)
      expect(await Promise.all(hosts.map(portsOf))).toEqual(EXPECTED_PORTS)
    })
  },
)
