import { appendFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { type DhcpRouter, hasDnsmasq, startDhcp, waitForLease } from './dhcp.ts'
import { nextK3sBinary } from './drover/k3s-binary.ts'
import { openQuickStart, type QuickStart } from './drover/quick-start.ts'
import { vipPackagesFor } from './drover/vip.ts'
import { K3S_PRELOAD_FOLDER } from './host-extras.ts'
import { skipOrFail } from './skip-or-fail.ts'

const LONG = { timeout: 1_200_000 }
const POLL = { timeout: 400_000, interval: 5000 }
const NEW: Record<string, string> = { one: '192.168.7.101', two: '192.168.7.102', three: '192.168.7.103' }
const NEW_HOUSE = { one: '192.168.8.101', two: '192.168.8.102', three: '192.168.8.103' }
const PROTECTION = `vip: { address: 10.0.0.50, by: keepalived }
firewall: { admins: [10.0.0.0/24], expose: [{ ports: [6443, 80], to: admins }] }
`
/** Without these, a real k3s needs no other image than those of CoreDNS and pause. */
const SKIPPED_MANIFESTS = [
  'traefik',
  'local-storage',
  'metrics-server/metrics-server-deployment',
  'metrics-server/metrics-apiservice',
]

const dayAfterTomorrow = () =>
  new Date(Date.now() + 2 * 86_400_000).toLocaleDateString('en', { weekday: 'short', timeZone: 'UTC' })

describe.skipIf(skipOrFail() || !hasDnsmasq())(
  'three servers with a virtual IP and a firewall behind a new router',
  () => {
    let tour: QuickStart
    let router: DhcpRouter
    const status = () => tour.type('drover status 2>&1 || true').then((text) => text.replaceAll(/\s+/g, ' '))
    const boot = async (name: string, addresses = NEW) => {
      await tour.lab.host(name).boot()
      await waitForLease(tour.lab.host(name), addresses[name] ?? '')
    }

    beforeAll(async () => {
      const installed = vipPackagesFor('keepalived')
      tour = await openQuickStart({
        name: 'new-router',
        hosts: Object.keys(NEW).map((name) => ({ name, installed })),
      })
      for (const host of tour.lab.hosts())
        for (const name of SKIPPED_MANIFESTS)
          await host.writeFile(`${K3S_PRELOAD_FOLDER}/server/manifests/${name}.yaml.skip`, '')
      router = await startDhcp(tour.lab)
      await tour.type(tour.blocks.install)
      await tour.type(`${tour.blocks.up} --yes`)
      appendFileSync(join(tour.laptop.home, 'drover/home.yaml'), PROTECTION)
      await tour.type('drover apply -f home.yaml --yes --wait')
    }, LONG.timeout)
    afterAll(() => tour.close())

    test(
      'the printed command moves the cluster with its last write, while a server is off',
      LONG,
      async () => {
        await tour.type('drover status; kubectl create namespace last-write')
        await Promise.all(tour.lab.hosts().map((host) => host.powerCut()))
        await router.replace('192.168.7', NEW)
        await Promise.all(['one', 'two'].map((name) => boot(name)))
        const command = 'drover up 192.168.7.101 192.168.7.102'
        await expect.poll(status, POLL).toContain(command)
        const output = await tour.type(`${command} --yes 2>&1`)
        process.stdout.write(output)
        expect(output).toContain('vip.address: 10.0.0.50 becomes 192.168.7.50')
        expect(await tour.type('kubectl get namespace last-write -o name')).toContain('namespace/last-write')
        expect(
          await tour.type('curl -sk -o /dev/null -w "%{http_code}" https://192.168.7.50:6443/'),
        ).toContain('401')
      },
    )

    test('the server that was off joins without a command, and snapshots continue', LONG, async () => {
      await boot('three')
      await expect.poll(status, POLL).toMatch(/home is healthy: 3\/3/)
      expect(await tour.type('drover snapshot create home --wait')).toContain('manual-')
      expect(
        await tour.lab.host('three').must('ls /var/lib/rancher/k3s/server; nft list table inet drover'),
      ).toMatch(/db\.before-2[^]*ip daddr != 192\.168\.7\.0\/24/)
    })

    test('a cluster whose upgrade waits for its window is shut down, and moves house', LONG, async () => {
      const next = await nextK3sBinary(join(tour.laptop.home, 'next'), tour.k3s)
      await tour.type(`drover artifacts import ${next.path} --version ${next.version}`)
      const spec = join(tour.laptop.home, 'drover/home.yaml')
      const upgraded = readFileSync(spec, 'utf8').replace(tour.k3s.version, next.version)
      writeFileSync(spec, `${upgraded}upgrade: { window: ${dayAfterTomorrow()} 02:00-03:00 }\n`)
      await tour.type('drover apply -f home.yaml --yes; kubectl create namespace before-shutdown')
      await expect.poll(status, POLL).toContain('waits for the upgrade window')

      expect(await tour.type('drover shutdown home --yes --wait 2>&1')).toContain(
        'Turn the hosts on in any order',
      )
      await expect
        .poll(() => tour.lab.hosts().filter((host) => host.leader() !== undefined), POLL)
        .toEqual([])
      await router.replace('192.168.8', NEW_HOUSE)
      // This ends what is left of the containers.
      await Promise.all(tour.lab.hosts().map((host) => host.powerCut()))
      for (const name of ['three', 'one', 'two']) await boot(name, NEW_HOUSE)
      // Hosts find the coordinator one by one. This one finds it only once the move has begun.
      await tour.lab.host('two').must('systemctl stop drover-agent')

      await expect.poll(status, POLL).toMatch(/one has \S+ three has .* run drover apply home;/)
      const plan = await tour.type('drover apply home --yes 2>&1')
      await tour.lab.host('two').must('systemctl start drover-agent')
      // The first run ends without that server, and an automatic one moves it.
      await expect.poll(status, POLL).toContain(`two server ${NEW_HOUSE.two}`)
      await expect.poll(status, POLL).toMatch(/home is healthy: 3\/3/)
      await tour.type(/drover kubeconfig home.*/.exec(plan)?.[0] ?? 'false')
      expect(await tour.type('kubectl get namespace before-shutdown -o name')).toContain('before-shutdown')
      expect(await tour.type('drover get snapshots home')).toContain('before-shutdown-')
    })
  },
)
