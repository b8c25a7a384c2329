import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { AGENT_LAYOUT } from '@drover/protocol/agent-update'
import { beforeAll, describe, expect, test } from 'vitest'
import { createReleaseBuilder } from './drover/next-release.ts'
import { SEED, WAIT, withGuestAs } from './guest/power-cuts.ts'
import { GUEST_TIMEOUT_MS, waitUntilHealthy } from './guest/quick-start-tests.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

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
