import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { AGENT_LAYOUT } from '@drover/protocol/agent-update'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { seededRandom } from '../kit/builders/random.ts'
import { createReleaseBuilder } from './drover/next-release.ts'
import { openQuickStart, type QuickStart } from './drover/quick-start.ts'
import { GUEST_TIMEOUT_MS, waitUntilHealthy } from './guest/quick-start-tests.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const SEED = Number(process.env['DROVER_SEED'] ?? 1)
const WAIT = { limitMs: 900_000, everyMs: 3000 }
const MAX_DELAY_MS = 3000

/**
 * Opens a lab with the hosts `coordinator` and `server`, of which the one named is a guest. With both roles,
 * a guest would need minutes to recover from each cut.
 */
const withGuestAs = (role: 'coordinator' | 'server') => {
  const random = seededRandom(SEED)
  let tour: QuickStart
  let count = 0
  const guest = (): Host => tour.lab.host(role)

  beforeAll(async () => {
    const hosts = ['coordinator', 'server'].map((name) =>
      name === role ? { name, guest: { cpus: 1 } } : { name },
    )
    tour = await openQuickStart({ name: `guest-cuts-${role}`, hosts })
    await tour.type(`${tour.blocks.install}drover release-key create`)
    // These take a third of each boot.
    await guest().must('systemctl mask apparmor systemd-resolved; sync')
  }, GUEST_TIMEOUT_MS)
  afterAll(() => tour.close())

  const soon = async (moment: string): Promise<void> => {
    const delayMs = Math.round(random() * MAX_DELAY_MS)
    await delay(delayMs)
    count += 1
    await guest().powerCut()
    process.stdout.write(`power cut ${String(count)} of the ${role}: ${String(delayMs)} ms after ${moment}\n`)
    await guest().boot()
  }
  const waitFor = (condition: string): Promise<string> =>
    guest().must(`until ${condition}; do sleep 1; done`, { timeoutMs: WAIT.limitMs })

  /** Cuts the power once each of the paths appears, and types the same `drover up` after each cut. */
  const duringUp = async (paths: readonly string[]): Promise<void> => {
    const up = `drover up root@10.0.0.12 --coordinator root@10.0.0.11 ${tour.laptop.k3sOptions} --yes`
    let booted = Promise.resolve()
    const cutAtEachPath = async (): Promise<void> => {
      for (const path of paths) {
        await waitFor(`test -e ${path}`)
        booted = soon(path)
        await booted
      }
    }
    const repeatUp = async (): Promise<void> => {
      for (let isUp = false; !isUp; await booted) {
        const before = count
        isUp = await tour.type(up).then(
          () => true,
          (error: Error) => (count > before ? false : Promise.reject(error)),
        )
      }
    }
    await Promise.all([cutAtEachPath(), repeatUp()])
    await waitUntilHealthy(tour)
  }
  const after = (condition: string): Promise<void> => waitFor(condition).then(() => soon(condition))
  return {
    tour: () => tour,
    guest,
    cuts: { soon, after, duringUp, count: () => count },
    list: async <T>(what: string): Promise<T[]> =>
      JSON.parse(await tour.type(`drover get ${what} -o json`)) as T[],
  }
}

describe.skipIf(skipOrFail())(
  `power cuts of the coordinator's guest (seed ${String(SEED)})`,
  { timeout: GUEST_TIMEOUT_MS },
  () => {
    const { tour, guest, cuts, list } = withGuestAs('coordinator')

    test('a cut loses a write that was not synced, and keeps one that was', async () => {
      await guest().must('echo kept >synced; sync; echo lost >cached')
      await guest().powerCut()
      await guest().boot()
      expect(await guest().must('cat synced cached 2>/dev/null || true')).toBe('kept\n')
    })

    test('the same `drover up` continues after a cut in each stage of the installation', async () => {
      await cuts.duringUp([
        '/opt/drover-coordinator/releases',
        '/etc/systemd/system/drover-coordinator.service',
        '/var/lib/drover-coordinator/keys',
      ])
      expect(await guest().must('systemctl is-enabled drover-coordinator')).toBe('enabled\n')
    })

    test.each([1, 2, 3, 4])(
      'every write that the coordinator acknowledged survives cut %i',
      async (round) => {
        const { url, token } = JSON.parse(
          readFileSync(join(tour().laptop.home, '.config/drover/profile.json'), 'utf8'),
        ) as { url: string; token: string }
        const acknowledged: string[] = []
        const writeUntilCut = async (): Promise<void> => {
          for (const before = cuts.count(); cuts.count() === before;) {
            const name = `s-${String(round)}-${String(acknowledged.length)}`
            const put = [
              '-X',
              'PUT',
              '--json',
              '{"value":"a value"}',
              `${url}/api/v1/clusters/home/secrets/${name}`,
            ]
            const curl = ['curl', '-fsSk', '-m', '30', '--noproxy', '*', '-H', '@-', ...put]
            const { code } = await tour().lab.admin.exec(curl, { stdin: `authorization: Bearer ${token}` })
            if (code === 0) acknowledged.push(name)
          }
        }
        const cutWhileWriting = async (): Promise<void> => {
          await until('the first writes', () => acknowledged.length >= 3 || null, { limitMs: WAIT.limitMs })
          await cuts.soon('the third write')
        }
        await Promise.all([writeUntilCut(), cutWhileWriting()])
        await until(
          'the coordinator',
          () =>
            tour()
              .type('drover get hosts')
              .catch(() => null),
          WAIT,
        )
        expect((await list<{ name: string }>('secrets')).map(({ name }) => name)).toEqual(
          expect.arrayContaining(acknowledged),
        )
      },
    )

    test('after all cuts, the cluster is healthy and the audit log is intact', async () => {
      await waitUntilHealthy(tour())
      await tour().type('drover audit verify')
      expect(cuts.count()).toBe(7)
    })
  },
)

describe.skipIf(skipOrFail())(
  `power cuts of the server's guest (seed ${String(SEED)})`,
  { timeout: GUEST_TIMEOUT_MS },
  () => {
    const { tour, guest, cuts, list } = withGuestAs('server')
    const coordinator = (): Host => tour().lab.host('coordinator')

    test('the same `drover up` continues after a cut in each stage of the installation', async () => {
      await cuts.duringUp([
        '/etc/drover/agent.json',
        '/var/lib/drover/keys',
        '/usr/local/bin/k3s',
        '/etc/systemd/system/k3s.service',
        '/var/lib/rancher/k3s/server',
      ])
      expect(await guest().must('systemctl is-enabled drover-agent k3s')).toBe('enabled\nenabled\n')
    })

    test.each([1, 2, 3, 4])('snapshot %i is taken despite a cut, and the earlier ones stay', async () => {
      type Snapshot = { name: string; copied: number | null }
      const before = (await list<Snapshot>('snapshots')).map(({ name }) => name)
      await guest().must('touch /run/before-snapshot')
      await tour().type('drover snapshot create home')
      await cuts.after('[ /var/lib/drover/snapshots -nt /run/before-snapshot ]')
      const hasNewBackup = async (): Promise<true | null> =>
        (await list<Snapshot>('snapshots')).some(
          ({ name, copied }) => !before.includes(name) && copied !== null,
        ) || null
      await until('the backup', hasNewBackup, {
        ...WAIT,
        saw: () => tour().type('drover get runs; drover get snapshots'),
      })
      expect((await list<Snapshot>('snapshots')).map(({ name }) => name)).toEqual(
        expect.arrayContaining(before),
      )
    })

    describe('self-updates', () => {
      let build: Awaited<ReturnType<typeof createReleaseBuilder>>
      beforeAll(async () => {
        build = await createReleaseBuilder(tour().laptop.home)
        await coordinator().writeFile(
          '/etc/systemd/system/drover-coordinator.service.d/assets.conf',
          '[Service]\nEnvironment=DROVER_ASSETS=/srv/assets\n',
        )
      })

      test.each([
        ['9.0.1', 'ls /opt/drover/releases/.new* >/dev/null 2>&1'],
        ['9.0.2', 'ls -d /opt/drover/releases/9.0.2-* >/dev/null 2>&1'],
        ['9.0.3', 'test -e /etc/systemd/system/drover-agent-rollback.timer'],
        ['9.0.4', `grep -q 9.0.4 ${AGENT_LAYOUT.current}/VERSION`],
      ])('the update to %s ends despite a cut once `%s`', async (version, condition) => {
        const { folder } = await build(version)
        for (const name of readdirSync(join(folder, 'assets')))
          await coordinator().writeFile(`/srv/assets/${name}`, readFileSync(join(folder, 'assets', name)))
        await coordinator().must('systemctl daemon-reload; systemctl restart drover-coordinator')
        const upgrade = `drover upgrade agents --release ${folder}`
        const awaitState = (state: string) =>
          until(
            state,
            async () =>
              (await tour().type(`${upgrade} --dry-run -o json || true`)).includes(`"${state}"`) || null,
            {
              ...WAIT,
              saw: () => tour().type(`${upgrade} --dry-run 2>&1 || true`),
            },
          )
        await awaitState('ready')
        await Promise.all([
          cuts.after(condition),
          tour().type(`${upgrade} --yes --canary 0 --wave-wait 0 --wait`),
        ])
        await awaitState('current')
        expect(await guest().must(`cat ${AGENT_LAYOUT.current}/VERSION`)).toBe(`${version}\n`)
      })
    })

    test('after all cuts, the cluster is healthy and the newest backup passes a drill', async () => {
      await waitUntilHealthy(tour())
      await tour().type('drover backup verify home')
      expect(cuts.count()).toBe(13)
    })
  },
)
