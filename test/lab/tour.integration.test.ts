import { readFileSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { captureHostFingerprint, type HostFingerprint, leftoversOfK3s } from './drover/host-fingerprint.ts'
import { stopForwarders } from './drover/host-loss.ts'
import { waitForJournalRecord } from './drover/journal-triggers.ts'
import { openQuickStart, type QuickStart } from './drover/quick-start.ts'
import type { Host } from './host.ts'
import type { Lab } from './lab.ts'
import { skipOrFail } from './skip-or-fail.ts'

const { version } = JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8')) as {
  version: string
}

const fingerprintOf = (host: Host): Promise<HostFingerprint> =>
  captureHostFingerprint(host, { without: ['/root'] })

describe.skipIf(skipOrFail())(
  'the README tour, typed on a laptop, with the third host behind a jump host',
  () => {
    let tour: QuickStart
    let lab: Lab
    let bare: readonly HostFingerprint[] = []

    beforeAll(async () => {
      tour = await openQuickStart({ name: 'tour', hosts: ['one', 'two', 'three'].map((name) => ({ name })) })
      lab = tour.lab
      const { laptop } = tour
      laptop.configureSsh('Host 10.0.0.13\n  ProxyJump root@10.0.0.12')
      await laptop.block('ip daddr 10.0.0.13')
      // The first login creates /run/motd.dynamic.
      await Promise.all(lab.hosts().map(({ address }) => laptop.must(`ssh root@${address} true`)))
      bare = await Promise.all(lab.hosts().map(fingerprintOf))
    })
    afterAll(() => tour.close())

    test('the first block installs the drover command and puts it on the PATH', async () => {
      expect(await tour.type(tour.blocks.install)).toContain('Installed')
      expect(await tour.type('drover --version')).toContain(version)
    })

    test("`drover up` asks once, and completes although the coordinator's host reboots midway", async () => {
      const since = Date.now()
      const terminal = tour.typeOnTerminal(tour.blocks.up)
      await terminal.answer(/Go ahead\? \[y\/N\]/, 'y\n')
      await terminal.answer(/Approved\. Run/, '')
      await waitForJournalRecord({ host: lab.host('one'), kind: 'k3s.start', type: 'RECEIVED', since })
      await lab.host('one').reboot()
      const { code, screen } = await terminal.ended
      expect(screen).toMatch(/This is your recovery key[^]*Plan for cluster home[^]*home is up: .*3 servers/)
      expect(screen).toMatch(/the data in its volumes[^]*Go ahead\?/)
      expect(screen).toMatch(/switches to another server[^]*No alerts are set up/)
      expect(screen.match(/\[y\/N\]/g)).toHaveLength(/^WARNING .*(?:disk|round trip)/m.test(screen) ? 2 : 1)
      expect(code).toBe(0)
    })

    test('kubectl and drover work from the laptop', async () => {
      const stdout = await tour.type(tour.blocks.use)
      expect(stdout.match(/^(?:one|two|three) +Ready/gm)).toHaveLength(3)
      expect(stdout).toContain('API up')
    })

    test('kubectl goes through the jump host when no server answers directly, and hosts pin a release key', async () => {
      await tour.laptop.block(
        'ip daddr 10.0.0.13',
        'tcp dport 6443 ip daddr 10.0.0.0/24',
        'tcp dport 22 ip daddr 10.0.0.11',
      )
      expect(await tour.type('kubectl get nodes')).toMatch(/^three +Ready/m)
      // Its ssh session would otherwise count as a leftover of the uninstall.
      await stopForwarders(tour.laptop)
      await tour.laptop.block('ip daddr 10.0.0.13')
      expect(await lab.host('three').readFile('/etc/drover/release-key')).toBe(
        await tour.type('drover release-key show'),
      )
    })

    test("the coordinator's unit has a watchdog, a memory limit and less CPU weight than k3s", async () => {
      const stdout = await lab
        .host('one')
        .must('systemctl show drover-coordinator -p CPUWeight -p WatchdogUSec -p MemoryMax')
      expect(stdout.trim().split('\n').toSorted()).toEqual([
        'CPUWeight=20',
        'MemoryMax=3221225472',
        'WatchdogUSec=3min',
      ])
    })

    test('the uninstall commands restore all three hosts to their original state', async () => {
      expect(await tour.type(tour.blocks.uninstall)).toMatch(
        /run run-[a-z2-7]{16} done\nDone: \d+ steps? in /,
      )
      const after = await Promise.all(lab.hosts().map(fingerprintOf))
      expect(after.map((now, at) => leftoversOfK3s(bare[at] ?? [], now))).toEqual([[], [], []])
    })
  },
)
