import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { SEED, WAIT, withGuestAs } from './guest/power-cuts.ts'
import { GUEST_TIMEOUT_MS, waitUntilHealthy } from './guest/quick-start-tests.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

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
