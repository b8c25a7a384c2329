import { mkdirSync, readFileSync, symlinkSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { runCommand, runOrThrow } from './command.ts'
import { captureHostFingerprint, type HostFingerprint, leftoversOfK3s } from './drover/host-fingerprint.ts'
import { waitForJournalRecord } from './drover/journal-triggers.ts'
import { prepareK3sBinary } from './drover/k3s-binary.ts'
import { createLaptop, type Laptop } from './drover/laptop.ts'
import { parseReadmeTour } from './drover/read-tour.ts'
import type { Host } from './host.ts'
import { type Lab, openLab } from './lab.ts'
import { skipOrFail } from './skip-or-fail.ts'

const root = fileURLToPath(new URL('../..', import.meta.url))
const { version } = JSON.parse(readFileSync(`${root}package.json`, 'utf8')) as { version: string }
const ARCHIVE = `dist/drover-${version}-linux-amd64.tar.gz`
const NAMES = ['one', 'two', 'three'] as const

const fingerprintOf = (host: Host): Promise<HostFingerprint> =>
  captureHostFingerprint(host, { without: ['/root'] })

describe.skipIf(skipOrFail())(
  'the README tour, typed on a laptop, with the third host behind a jump host',
  () => {
    const blocks = parseReadmeTour(readFileSync(`${root}README.md`, 'utf8'))
    const [build = '', unpack = '', up = '', use = '', uninstall = ''] = blocks
    /** Each block runs in a new shell, which needs the PATH of the installation again. */
    const inShell = (block: string): string => `${/^export PATH=.*$/m.exec(unpack)?.[0] ?? ''}\n${block}`
    const work = `/tmp/drover-tour-${String(process.pid)}`
    let lab: Lab
    let laptop: Laptop
    let bare: readonly HostFingerprint[] = []
    let building: Promise<string>

    beforeAll(async () => {
      building = runOrThrow(['sh', '-euc', `${build.trim()} -- --fast`], { cwd: root, timeoutMs: 280_000 })
      building.catch(() => undefined)
      const k3s = await prepareK3sBinary(work)
      process.stdout.write(`tour: on ${k3s.description}\n`)
      lab = await openLab({
        name: `tour-${String(process.pid)}`,
        hosts: NAMES.map((name) => ({ name, node: !k3s.isReal, k3sReal: k3s.isReal })),
      })
      laptop = createLaptop(lab, { home: `${work}/home`, k3s })
      await Promise.all(lab.hosts().map((host) => laptop.trust(host)))
      laptop.configureSsh('Host 10.0.0.13\n  ProxyJump root@10.0.0.12')
      await laptop.block('ip daddr 10.0.0.13')
      // The first login creates /run/motd.dynamic.
      await Promise.all(lab.hosts().map(({ address }) => laptop.must(`ssh root@${address} true`)))
      bare = await Promise.all(lab.hosts().map(fingerprintOf))
    })
    afterAll(async () => {
      await lab.close()
      await runCommand(['rm', '-rf', work])
    })

    test('the README tour has exactly the code blocks that this test runs', () => {
      expect(blocks.map((block) => block.split(' ').slice(0, 2).join(' '))).toEqual([
        'npm run',
        'mkdir -p',
        'drover up',
        'kubectl get',
        'drover delete',
      ])
    })

    test('the archive builds, and its drover command runs where it is unpacked', async () => {
      await building
      mkdirSync(`${laptop.home}/dist`)
      symlinkSync(`${root}${ARCHIVE}`, `${laptop.home}/${ARCHIVE}`)
      expect(await laptop.must(`${unpack}drover --version`)).toContain(version)
    })

    test("`drover up` asks once, and completes although the coordinator's host reboots midway", async () => {
      const since = Date.now()
      const terminal = laptop.onTerminal(inShell(`${up.trim()} ${laptop.k3sOptions}`))
      await terminal.answer(/Go ahead\? \[y\/N\]/, 'y\n')
      await terminal.answer(/Approved\. Run/, '')
      await waitForJournalRecord({ host: lab.host('one'), kind: 'k3s.start', type: 'RECEIVED', since })
      await lab.host('one').reboot()
      const { code, screen } = await terminal.ended
      expect(screen).toMatch(/This is your recovery key[^]*Plan for cluster home[^]*home is up: .*3 servers/)
      expect(screen.match(/\[y\/N\]/g)).toHaveLength(1)
      expect(code).toBe(0)
    })

    test('kubectl and drover work from the laptop', async () => {
      const stdout = await laptop.must(inShell(use))
      expect(stdout.match(/^(?:one|two|three) +Ready/gm)).toHaveLength(3)
      expect(stdout).toContain('API up')
    })

    test("the coordinator's unit has a watchdog and a memory limit", async () => {
      const stdout = await lab
        .host('one')
        .must('systemctl show drover-coordinator -p WatchdogUSec -p MemoryMax')
      expect(stdout.trim().split('\n').toSorted()).toEqual(['MemoryMax=3221225472', 'WatchdogUSec=3min'])
    })

    test('the uninstall commands restore all three hosts to their original state', async () => {
      expect(await laptop.must(inShell(uninstall))).toMatch(/run run-[a-z2-7]{16} done\nDone: \d+ steps? in /)
      const after = await Promise.all(lab.hosts().map(fingerprintOf))
      expect(after.map((now, at) => leftoversOfK3s(bare[at] ?? [], now))).toEqual([[], [], []])
    })
  },
)
