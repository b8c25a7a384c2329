import { describe, expect, test } from 'vitest'
import { SEED, WAIT, withGuestAs } from './guest/power-cuts.ts'
import { GUEST_TIMEOUT_MS, waitUntilHealthy } from './guest/quick-start-tests.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

describe.skipIf(skipOrFail())(
  `power cuts of the server's guest (seed ${String(SEED)})`,
  { timeout: GUEST_TIMEOUT_MS },
  () => {
    const { tour, guest, cuts, list } = withGuestAs('server')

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

    test('after all cuts, the cluster is healthy and the newest backup passes a drill', async () => {
      await waitUntilHealthy(tour())
      await tour().type('drover backup verify home')
      expect(cuts.count()).toBe(9)
    })
  },
)
