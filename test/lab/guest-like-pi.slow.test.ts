import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { openQuickStart, type QuickStart } from './drover/quick-start.ts'
import { GUEST_TIMEOUT_MS, testClusterLasts, upLineFor, waitUntilHealthy } from './guest/quick-start-tests.ts'
import { withHomeRouter, withMdnsLaptop } from './profiles/home-network.ts'
import { LIKE_PI } from './profiles/images.ts'
import { ensureRootImage } from './root-image.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const PI = { suite: 'trixie', imageScript: LIKE_PI, machineId: '5c'.repeat(16) } as const
/** Only the guest has a kernel and a clock of its own. It becomes the agent. */
const HOSTS = [
  ...['pi1', 'pi2', 'pi3'].map((name) => ({ ...PI, name })),
  { ...PI, name: 'pi4', guest: { cpus: 1, memoryMb: 2048, piFirmware: true } },
] as const
const LOGINS = HOSTS.map(({ name }) => `pi@${name}.local`)
const CMDLINE = '/boot/firmware/cmdline.txt'

describe.skipIf(skipOrFail())(
  'the quick start on imitations of Raspberry Pis at home',
  { timeout: GUEST_TIMEOUT_MS },
  () => {
    let tour: QuickStart
    const refusalOf = (options: string) => tour.type(`! ${upLineFor(tour, LOGINS)} ${options} 2>&1`)

    beforeAll(async () => {
      const image = await ensureRootImage(PI)
      tour = await openQuickStart({
        name: 'like-pi',
        hosts: HOSTS,
        prepareNetwork: async (lab) => withMdnsLaptop(await withHomeRouter(lab, HOSTS), image),
      })
      tour.laptop.configureSsh('StrictHostKeyChecking accept-new')
      for (const host of tour.lab.hosts()) await tour.laptop.trust(host, 'pi')
      await tour.type(tour.blocks.install)
    }, GUEST_TIMEOUT_MS)
    afterAll(() => tour.close())

    test('the blockers of all hosts are listed together, and --yes alone reboots nothing', async () => {
      const pi2 = tour.lab.host('pi2')
      await pi2.must('systemd-run -u squatter systemd-socket-activate -l 6443 -a true')
      expect(await refusalOf('--yes --reboot')).toMatch(
        /pi4 runs without the cgroup controller memory[^]*tcp\/6443 is already in use on pi2/,
      )
      await pi2.must('systemctl stop squatter')
      expect(await refusalOf('--yes')).toContain('Add --reboot')
      expect(await tour.lab.host('pi4').readFile(CMDLINE)).not.toContain('cgroup')
    })

    test('drover up offers the boot option and the reboot, and then ends healthy behind its firewall', async () => {
      const terminal = tour.typeOnTerminal(upLineFor(tour, LOGINS))
      await terminal.answer(/reboot now\? \[y\/N\]/, 'y\n')
      await terminal.answer(/turn on a firewall[^]*Go ahead\? \[y\/N\]/, 'y\n')
      expect((await terminal.ended).screen).toContain('home is up: 4/4 nodes Ready, 3 servers')
      await waitUntilHealthy(tour)
      expect(await tour.type('drover kubeconfig home --list')).toMatch(/admin +active/)
    })

    test("kubectl works after the token's rotation, and while the coordinator is down", async () => {
      expect(await tour.type('drover rotate token 2>&1')).toContain('Renewed your kubeconfig for home')
      await expect
        .poll(() => tour.type('drover kubeconfig home --list'), { timeout: 120_000, interval: 2000 })
        .toContain('revoked')
      await tour.lab.host('pi1').must('systemctl stop drover-coordinator')
      await tour.type('kubectl get secrets -A; kubectl --context home/pi2 get secrets -A')
      await tour.lab.host('pi1').must('systemctl start drover-coordinator')
      await waitUntilHealthy(tour)
    })

    test("a clone's advice works as printed", async () => {
      const [command = ''] = /sudo rm -f .*machine-id/.exec(await tour.type('drover describe host pi4')) ?? []
      expect(await tour.type(`ssh -n pi@pi4.local '${command}'`)).toMatch(/^[\da-f]{32}$/m)
    })

    testClusterLasts(() => tour, LOGINS)

    test('the warning about that clone has ended', async () =>
      expect(await tour.type('drover describe host pi4')).not.toContain('machine-id'))

    test("drover status falls back to the coordinator's address when its name is gone", async () => {
      await tour.lab.host('pi1').must('systemctl mask --now avahi-daemon.socket avahi-daemon')
      await expect
        .poll(() => tour.type('drover status 2>&1 || true'), { timeout: 300_000, interval: 3000 })
        .toMatch(/moved to https:..10\.0\.0\.11[^]*Cluster home/)
    })

    test('drover shutdown powers off a host on which a program inhibits that', async () => {
      const pi3 = tour.lab.host('pi3')
      await pi3.must(
        'systemd-run systemd-inhibit --what=shutdown sleep infinity; until systemd-inhibit --list | grep -q infinity; do sleep 1; done',
      )
      expect((await pi3.sh('systemctl poweroff')).code).toBe(1)
      await tour.type('drover shutdown home --yes')
      await until('pi3 to be off', () => pi3.leader() === undefined || null, { limitMs: 400_000 })
    })
  },
)
