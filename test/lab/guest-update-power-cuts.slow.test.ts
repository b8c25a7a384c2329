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
  `power cuts of a guest while its Drover agent updates itself (seed ${String(SEED)})`,
  { timeout: GUEST_TIMEOUT_MS },
  () => {
    const { tour, guest, cuts } = withGuestAs('server')
    const coordinator = (): Host => tour().lab.host('coordinator')
    let build: Awaited<ReturnType<typeof createReleaseBuilder>>

    beforeAll(async () => {
      await cuts.duringUp([])
      build = await createReleaseBuilder(tour().laptop.home)
      await coordinator().writeFile(
        '/etc/systemd/system/drover-coordinator.service.d/assets.conf',
        '[Service]\nEnvironment=DROVER_ASSETS=/srv/assets\n',
      )
    }, GUEST_TIMEOUT_MS)

    test.each([
      ['9.0.1', 'test -e /etc/systemd/system/drover-agent-rollback.timer'],
      ['9.0.2', `grep -q 9.0.2 ${AGENT_LAYOUT.current}/VERSION`],
      ['9.0.3', 'ls /opt/drover/releases/.new* >/dev/null 2>&1'],
      ['9.0.4', 'ls -d /opt/drover/releases/9.0.4-* >/dev/null 2>&1'],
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

    test('after all cuts, the cluster is healthy', async () => {
      await waitUntilHealthy(tour())
      expect(cuts.count()).toBe(4)
    })
  },
)
