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

/** The files that appear in the course of an installation. A cut follows each. */
const INSTALLATION = [
  '/opt/drover-coordinator/releases',
  '/etc/systemd/system/drover-coordinator.service',
  '/var/lib/drover-coordinator/keys',
  '/etc/drover/agent.json',
  '/var/lib/drover/keys',
  '/usr/local/bin/k3s',
  '/etc/systemd/system/k3s.service',
  '/var/lib/rancher/k3s/server',
]

describe.skipIf(skipOrFail())(
  `power cuts of a guest that runs the coordinator and the only server (seed ${String(SEED)})`,
  { timeout: GUEST_TIMEOUT_MS },
  () => {
    const random = seededRandom(SEED)
    let tour: QuickStart
    let host: Host
    let cuts = 0

    const cutPowerSoon = async (moment: string): Promise<void> => {
      const delayMs = Math.round(random() * MAX_DELAY_MS)
      await delay(delayMs)
      cuts += 1
      await host.powerCut()
      process.stdout.write(`power cut ${String(cuts)}: ${String(delayMs)} ms after ${moment}\n`)
      await host.boot()
    }
    const cutPowerAfter = async (condition: string): Promise<void> => {
      await host.must(`until ${condition}; do sleep 0.3; done`, { timeoutMs: WAIT.limitMs })
      await cutPowerSoon(condition)
    }
    const awaitCoordinator = () =>
      until('the coordinator', () => tour.type('drover get hosts').catch(() => null), WAIT)
    const list = async <T>(what: string): Promise<T[]> =>
      JSON.parse(await tour.type(`drover get ${what} -o json`)) as T[]

    beforeAll(async () => {
      tour = await openQuickStart({ name: 'guest-power-cuts', hosts: [{ name: 'one', guest: { cpus: 1 } }] })
      host = tour.lab.host('one')
      await tour.type(`${tour.blocks.install}drover release-key create`)
    }, GUEST_TIMEOUT_MS)
    afterAll(() => tour.close())

    test('a cut loses a write that was not synced, and keeps one that was', async () => {
      await host.must('echo kept >synced; sync; echo lost >cached')
      await host.powerCut()
      await host.boot()
      expect(await host.must('cat synced cached 2>/dev/null || true')).toBe('kept\n')
    })

    test('the same `drover up` continues after a cut in each stage of the installation', async () => {
      let booted = Promise.resolve()
      const cutInEachStage = async (): Promise<void> => {
        for (const path of INSTALLATION) {
          await host.must(`until test -e ${path}; do sleep 0.3; done`, { timeoutMs: WAIT.limitMs })
          booted = cutPowerSoon(path)
          await booted
        }
      }
      const repeatUp = async (): Promise<void> => {
        for (let isUp = false; !isUp; await booted) {
          const cutsBefore = cuts
          isUp = await tour.type(`${tour.blocks.up} --yes`).then(
            () => true,
            (error: Error) => (cuts > cutsBefore ? false : Promise.reject(error)),
          )
        }
      }
      await Promise.all([cutInEachStage(), repeatUp()])
      await waitUntilHealthy(tour)
      expect(await host.must('systemctl is-enabled drover-coordinator drover-agent k3s')).toBe(
        'enabled\n'.repeat(3),
      )
    })

    test.each([1, 2, 3, 4])('snapshot %i is taken despite a cut, and the earlier ones stay', async () => {
      type Snapshot = { name: string; copied: number | null }
      const before = (await list<Snapshot>('snapshots')).map(({ name }) => name)
      await tour.type('drover snapshot create home')
      await cutPowerSoon('the request of a snapshot')
      await awaitCoordinator()
      const hasNewBackup = async (): Promise<true | null> =>
        (await list<Snapshot>('snapshots')).some(
          ({ name, copied }) => !before.includes(name) && copied !== null,
        ) || null
      await until('the backup', hasNewBackup, {
        ...WAIT,
        saw: () => tour.type('drover get runs; drover get snapshots'),
      })
      expect((await list<Snapshot>('snapshots')).map(({ name }) => name)).toEqual(
        expect.arrayContaining(before),
      )
      await tour.type('drover backup verify')
    })

    describe('self-updates', () => {
      let build: Awaited<ReturnType<typeof createReleaseBuilder>>
      beforeAll(async () => {
        build = await createReleaseBuilder(tour.laptop.home)
        await host.writeFile(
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
          await host.writeFile(`/srv/assets/${name}`, readFileSync(join(folder, 'assets', name)))
        await host.must('sync; systemctl daemon-reload; systemctl restart drover-coordinator')
        const upgrade = `drover upgrade agents --release ${folder}`
        const awaitState = (state: string) =>
          until(
            state,
            async () =>
              (await tour.type(`${upgrade} --dry-run -o json || true`)).includes(`"${state}"`) || null,
            {
              ...WAIT,
              saw: () => tour.type(`${upgrade} --dry-run 2>&1 || true`),
            },
          )
        await awaitState('ready')
        await Promise.all([cutPowerAfter(condition), tour.type(`${upgrade} --yes --canary 0 --wave-wait 0`)])
        await awaitState('current')
        expect(await host.must(`cat ${AGENT_LAYOUT.current}/VERSION`)).toBe(`${version}\n`)
      })
    })

    test.each([1, 2, 3, 4])(
      'every write that the coordinator acknowledged survives cut %i',
      async (round) => {
        const { url, token } = JSON.parse(
          readFileSync(join(tour.laptop.home, '.config/drover/profile.json'), 'utf8'),
        ) as { url: string; token: string }
        const acknowledged: string[] = []
        const writeUntilCut = async (): Promise<void> => {
          for (const cutsBefore = cuts; cuts === cutsBefore;) {
            const name = `s-${String(round)}-${String(acknowledged.length)}`
            const put = [
              '-X',
              'PUT',
              '--json',
              '{"value":"a value"}',
              `${url}/api/v1/clusters/home/secrets/${name}`,
            ]
            const curl = ['curl', '-fsSk', '-m', '30', '--noproxy', '*', '-H', '@-', ...put]
            const { code } = await tour.lab.admin.exec(curl, { stdin: `authorization: Bearer ${token}` })
            if (code === 0) acknowledged.push(name)
          }
        }
        const cutWhileWriting = async (): Promise<void> => {
          await until('the first writes', () => acknowledged.length >= 3 || null, { limitMs: WAIT.limitMs })
          await cutPowerSoon('the third write')
        }
        await Promise.all([writeUntilCut(), cutWhileWriting()])
        await awaitCoordinator()
        expect((await list<{ name: string }>('secrets')).map(({ name }) => name)).toEqual(
          expect.arrayContaining(acknowledged),
        )
      },
    )

    test('after all cuts, the cluster is healthy and the audit log is intact', async () => {
      await waitUntilHealthy(tour)
      await tour.type('drover audit verify')
      expect(cuts).toBe(20)
    })
  },
)
