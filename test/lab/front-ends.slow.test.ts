import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { applySpec, planSpec } from './drover/example-specs.ts'
import { startTestPod } from './drover/pods.ts'
import { dialTcp, reachablePortsFrom } from './drover/port-probes.ts'
import { openSite, type Site } from './drover/site.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

/** Commands to operate each firewall front end. The setup opens SSH and one custom port, and bans one address. */
const FRONT_ENDS = {
  ufw: {
    installed: ['ufw'],
    setUp: 'ufw deny from 10.0.0.1; ufw allow 22/tcp; ufw allow 9999/tcp; ufw --force enable',
    on: 'ufw --force enable',
    off: 'ufw disable',
    isOn: "ufw status | grep -qx 'Status: active'",
    reload: 'ufw reload',
  },
  firewalld: {
    installed: ['firewalld', 'libpam-systemd'], // `libpam-systemd` is listed explicitly because debootstrap doesn't resolve alternative dependencies.
    setUp: `systemctl enable --now firewalld
      firewall-cmd --permanent --add-port=9999/tcp
      firewall-cmd --permanent --add-rich-rule='rule family=ipv4 source address=10.0.0.1 drop'
      firewall-cmd --reload`,
    on: 'systemctl enable --now firewalld',
    off: 'systemctl disable --now firewalld',
    isOn: 'systemctl -q is-active firewalld',
    reload: 'firewall-cmd --reload',
  },
} as const

const IS_REAL = process.env['K3S_BIN'] !== undefined
const PORTS = [22, 80, 6443, 9999, 10_250]

describe.skipIf(skipOrFail()).each(Object.entries(FRONT_ENDS))(
  'hosts with %s',
  (name, { installed, setUp, on, off, isOn, reload }) => {
    let site: Site
    let server: Host
    let worker: Host
    let before = ''
    const files = (host: Host): Promise<string> =>
      host.must(`find /etc/${name} -type f | sort | xargs sha256sum`)
    const spec = (agents: readonly string[], firewall: object | null = {}) => ({
      cluster: 'beside',
      k3s: { version: site.k3s.version, origin: 'cache' },
      servers: { names: ['server'] },
      agents: { names: agents },
      options: { disable: ['coredns', 'local-storage', 'metrics-server', 'servicelb', 'traefik'] },
      ...(firewall === null
        ? { firewall: false }
        : { firewall: { admins: ['10.0.0.2/32'], expose: [{ ports: [80], to: 'anyone' }], ...firewall } }),
    })
    const nodesReachEachOther = (): Promise<true> =>
      until(
        'the nodes to reach each other',
        async () => (await site.drover(['check', 'network', 'beside'])).code === 0 || null,
      )
    const waitForPlanText = (wanted: object, expected: string): Promise<true> =>
      until(
        `a plan that says "${expected}"`,
        async () => (await planSpec(site, wanted)).text.includes(expected) || null,
        { limitMs: 120_000, everyMs: 5_000 },
      )

    beforeAll(async () => {
      site = await openSite({ name, hosts: { server: null, worker: null, later: null }, installed })
      server = site.lab.host('server')
      worker = site.lab.host('worker')
      for (const host of site.lab.hosts()) await host.must(setUp)
      await Promise.all(
        site.lab.hosts().map(async (host) => (await site.join(host), site.inventory(host.name))),
      )
      before = await files(server)
    })
    afterAll(() => site.close())

    test('if the spec has no firewall, the plan names the active ufw or firewalld and the ports it blocks', async () => {
      const { code, text } = await planSpec(site, spec(['worker'], null))
      expect([code, text]).toEqual([
        3,
        expect.stringMatching(
          new RegExp(`in charge on .*${name}.*6443/tcp .* on server is (closed to|unreachable from) worker`),
        ),
      ])
    })

    test("with ufw or firewalld left on, only the spec's ports are open and an existing IP ban still applies", async () => {
      expect(await applySpec(site, spec(['worker']))).toContain(`${name} stays on`)
      await server.must(isOn)
      expect(await reachablePortsFrom(site.lab.stranger, server.address, PORTS)).toEqual([80])
      expect(await reachablePortsFrom(site.lab.admin, server.address, PORTS)).toEqual([22, 80])
      expect(await reachablePortsFrom(worker, server.address, PORTS)).toEqual([80, 6443, 10_250])
      expect(await reachablePortsFrom(site.lab.router, server.address, PORTS)).toEqual([])
      await nodesReachEachOther()
    })

    test('ufw or firewalld lets through traffic from a host that joins the cluster later', async () => {
      await applySpec(site, spec(['worker', 'later']))
      expect(await reachablePortsFrom(site.lab.host('later'), server.address, PORTS)).toEqual([
        80, 6443, 10_250,
      ])
      await nodesReachEachOther()
    })

    test.runIf(IS_REAL)("host ports and Services recover after the host's firewall is reloaded", async () => {
      await startTestPod({ on: worker, server, isReal: true, index: 1, hostPorts: [80] })
      await server.must('k3s kubectl expose pod web-worker --name web --port 8080 --cluster-ip 10.43.0.99')
      const answer = (): Promise<true> =>
        until('the host port and the Service', async () => {
          const found = [
            await dialTcp(site.lab.stranger, worker.address, 80),
            await dialTcp(server, '10.43.0.99', 8080),
          ]
          return found.every((one) => one === 'open') || null
        })
      await answer()
      await Promise.all([server, worker].map((host) => host.must(reload)))
      const startedAt = performance.now()
      await answer()
      process.stdout.write(
        `${name}: answers ${((performance.now() - startedAt) / 1000).toFixed(1)} s after the reload\n`,
      )
      expect(await reachablePortsFrom(site.lab.stranger, server.address, PORTS)).toEqual([80])
      await nodesReachEachOther()
    })

    test("both Drover's rules and ufw or firewalld are active again after a power cut", async () => {
      await server.powerCut()
      await server.boot()
      await until('the API', async () => (await dialTcp(worker, server.address, 6443)) === 'open' || null)
      expect(await reachablePortsFrom(site.lab.stranger, server.address, PORTS)).toEqual([80])
      await server.must(isOn)
    })

    test('`existing: replace` turns ufw or firewalld off, and removing that setting turns it back on', async () => {
      await applySpec(site, spec(['worker', 'later'], { existing: 'replace' }))
      expect((await server.sh(isOn)).code).not.toBe(0)
      expect(await reachablePortsFrom(site.lab.stranger, server.address, PORTS)).toEqual([80])
      await applySpec(site, spec(['worker', 'later']))
      await server.must(isOn)
      await nodesReachEachOther()
    })

    test("re-enabling ufw or firewalld after Drover's rules changed blocks no traffic that the spec allows", async () => {
      await worker.must(off)
      await applySpec(site, spec(['worker', 'later'], { expose: [{ ports: [80, 81], to: 'anyone' }] }))
      await worker.must(on)
      await until(
        'the new port',
        async () => (await dialTcp(site.lab.stranger, worker.address, 81)) === 'refused' || null,
      )
      expect(await reachablePortsFrom(server, worker.address, [10_250])).toEqual([10_250])
    })

    test("a plan is rejected when two firewalls other than Drover's are active on a host, and names both", async () => {
      await worker.must(
        "nft 'table inet own { chain in { type filter hook input priority 5; policy drop; accept; }; }'",
      )
      await worker.must('systemctl restart drover-agent')
      await waitForPlanText(
        spec(['worker', 'later']),
        'and nftables: table inet own, chain in has policy drop',
      )
      expect((await planSpec(site, spec(['worker', 'later']))).code).toBe(3)
      await worker.must('nft delete table inet own; systemctl restart drover-agent')
    })

    test("deleting the cluster restores the host firewall's files byte for byte", async () => {
      await site.must(['delete', 'cluster', 'beside', '--confirm', 'beside', '--wait'], {
        timeoutMs: 600_000,
      })
      expect(await files(server)).toBe(before)
      expect(await reachablePortsFrom(site.lab.stranger, server.address, PORTS)).toEqual([22, 9999])
    })
  },
)
