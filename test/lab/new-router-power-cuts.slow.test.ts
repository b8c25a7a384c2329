import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { type DhcpRouter, hasDnsmasq, startDhcp, waitForLease } from './dhcp.ts'
import { openQuickStart, type QuickStart } from './drover/quick-start.ts'
import { skipOrFail } from './skip-or-fail.ts'

const LONG = { timeout: 1_800_000 }
const POLL = { timeout: 400_000, interval: 5000 }
const NEW: Record<string, string> = { one: '192.168.7.101', two: '192.168.7.102', three: '192.168.7.103' }
const COMMAND = 'drover up 192.168.7.101 192.168.7.103 192.168.7.102'
const IS_K3S_RUNNING = 'systemctl is-active k3s | grep -q ^activ'
const HAS_OLD_DATA = `grep -Eq '"incarnation": ?1' /var/lib/drover/claim.json`

/** A stage has begun once its command succeeds on so many servers. */
const STAGES = [
  ['the first stop', 1, 'test -e /var/lib/drover/etcd-stopped'],
  ['the replay of the log', 1, 'systemctl -q is-active drover-k3s-replay-2'],
  ['the restore', 1, 'systemctl -q is-active drover-k3s-reset-2'],
  ["the move of the other servers' data", 2, 'test -e /var/lib/rancher/k3s/server/db.before-2'],
  ['the first start', 1, IS_K3S_RUNNING],
  ['the first join', 2, 'test -e /var/lib/rancher/k3s/server/db/etcd/member'],
] as const

describe.skipIf(skipOrFail() || !hasDnsmasq())(
  'three servers with ufw, whose power fails during a move',
  () => {
    let tour: QuickStart
    let router: DhcpRouter
    const status = () => tour.type('drover status 2>&1 || true').then((text) => text.replaceAll(/\s+/g, ' '))
    const countHosts = async (command: string) =>
      (await Promise.all(tour.lab.hosts().map((host) => host.sh(command)))).filter(({ code }) => code === 0)
        .length
    const cutPower = () => Promise.all(tour.lab.hosts().map((host) => host.powerCut()))
    const boot = () =>
      Promise.all(
        tour.lab.hosts().map((host) => host.boot().then(() => waitForLease(host, NEW[host.name] ?? ''))),
      )

    beforeAll(async () => {
      tour = await openQuickStart({
        name: 'router-cuts',
        hosts: Object.keys(NEW).map((name) => ({ name, installed: ['ufw'] })),
      })
      router = await startDhcp(tour.lab)
      for (const host of tour.lab.hosts()) await host.must('ufw allow 22/tcp; ufw --force enable')
      await tour.type(tour.blocks.install)
      await tour.type(`${tour.blocks.up} --yes`)
    }, LONG.timeout)
    afterAll(() => tour.close())

    test(
      'the move goes on after a cut at each stage, and the old cluster never runs again',
      LONG,
      async () => {
        await tour.type('drover status; kubectl create namespace last-write')
        await cutPower()
        await router.replace('192.168.7', NEW)
        await boot()
        await expect.poll(status, POLL).toContain(COMMAND)
        const following = tour.type(`${COMMAND} --yes 2>&1 || true`)
        for (const [stage, servers, command] of STAGES) {
          await expect
            .poll(() => countHosts(command), { ...POLL, interval: 300, message: stage })
            .toBeGreaterThanOrEqual(servers)
          const isStopped = (await countHosts('test -e /var/lib/rancher/k3s/server/db.before-2')) > 0
          await cutPower()
          process.stdout.write(`cut the power during ${stage}\n`)
          await boot()
          expect(isStopped ? await countHosts(`${HAS_OLD_DATA} && ${IS_K3S_RUNNING}`) : 0).toBe(0)
        }
        process.stdout.write(await following)
        await expect.poll(status, POLL).toMatch(/home is healthy: 3\/3/)
        expect(await tour.type('kubectl get namespace last-write -o name')).toContain('namespace/last-write')
      },
    )
  },
)
