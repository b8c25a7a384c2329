import { HOST_COPY_LAYOUT } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { openQuickStart, type QuickStart } from './drover/quick-start.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const { copies, releases, release, command } = HOST_COPY_LAYOUT
/** A valid key of another coordinator. */
const OTHER_KEY = 'AGE-SECRET-KEY-1GFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPQ4EGAEX'

describe.skipIf(skipOrFail())('the coordinator dies before another host has all of its release', () => {
  let tour: QuickStart
  let recoveryKey = ''
  const restoreWith = (key: string): Promise<string> =>
    tour.type(`echo '${key}' | drover coordinator restore -y 2>&1 || echo exit $?`)

  beforeAll(async () => {
    tour = await openQuickStart({ name: 'no-release', hosts: [{ name: 'one' }, { name: 'two' }] })
    await tour.type(tour.blocks.install)
    const output = await tour.type(`${tour.blocks.up} --yes 2>&1`)
    recoveryKey = /AGE-SECRET-KEY-\w+/.exec(output)?.[0] ?? ''
    const two = tour.lab.host('two')
    const hasCopies = async () =>
      (await two.sh(`ls ${command} ${copies}/*/coordinator/*.manifest`)).code === 0
    await until('a backup and the release', async () => (await hasCopies()) || null, { limitMs: 300_000 })
    await tour.lab.host('one').powerCut()
    // The link and the command are written last, so an interrupted copy has only some of the files.
    await two.must(`rm ${command} ${release} && rm ${releases}/*/coordinator.mjs ${releases}/*/SHA256SUMS`)
  }, 1_200_000)
  afterAll(() => tour.close())

  test('a wrong recovery key installs nothing', { timeout: 300_000 }, async () => {
    expect(await restoreWith(OTHER_KEY)).toMatch(/opens no backup on \S+\nNothing was changed[^]*exit 1/)
    expect(await tour.lab.host('two').must('ls -A /opt')).not.toMatch(/coordinator|drover-release/)
  })

  test(
    "the restore installs the CLI's release, and brings the cluster back",
    { timeout: 600_000 },
    async () => {
      const output = await restoreWith(recoveryKey)
      expect(output).toMatch(/lacks a complete release[^]*The coordinator is running on root@10\.0\.0\.12/)
      expect(output).not.toMatch(/^exit \d/m)
      expect(await tour.type('drover get clusters')).toContain('home')
      const search = `journalctl | grep -cF ${recoveryKey}; grep -rlsF ${recoveryKey} /var/lib/drover* /etc /root /tmp`
      expect((await tour.lab.host('two').sh(`set +e; ${search}`)).stdout).toBe('0\n')
    },
  )
})
