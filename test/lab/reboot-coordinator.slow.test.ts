import { RunResponseSchema } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import * as z from 'zod'
import { readBootCount, readCordonedNodes } from './drover/maintenance-lab.ts'
import {
  createHomeCluster,
  enrolHosts,
  openRecoveryLab,
  type RecoveryLab,
  runOn,
} from './drover/recovery-story.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

describe.skipIf(skipOrFail())('rebooting a cluster whose only server also runs the coordinator', () => {
  let site: RecoveryLab
  beforeAll(async () => {
    site = await openRecoveryLab('reboot-own', ['one', 'two', 'free'])
    await createHomeCluster(site)
  }, 900_000)
  afterAll(() => site.close())

  test("the run continues after the coordinator's own reboot, and each host reboots once", async () => {
    const one = site.lab.host('one')
    const two = site.lab.host('two')
    const before = [one, two].map(readBootCount)
    // The reboot may end the command that started it, so its output is read from a file.
    await one.sh('drover reboot home --yes >/root/reboot.txt 2>&1')
    await until('the reboot of the server', () => readBootCount(one) > (before[0] ?? 0) || null, {
      limitMs: 180_000,
    })
    const plan = (await one.readFile('/root/reboot.txt')).replaceAll(/\s+/g, ' ')
    expect(plan).toContain('home has one server, so its API is unavailable while one reboots')
    expect(plan).toContain('the coordinator runs on one')
    const ended = await until(
      'the end of the run',
      async () => {
        const { code, stdout } = await one.sh('drover get runs -o json')
        if (code !== 0) return null
        const [run] = z.array(RunResponseSchema).parse(JSON.parse(stdout))
        return run?.state === 'running' || run?.state === 'waiting' ? null : run
      },
      { limitMs: 300_000, everyMs: 1_000 },
    )
    expect(ended).toMatchObject({ state: 'done' })
    expect([one, two].map(readBootCount)).toEqual(before.map((count) => count + 1))
    expect(await readCordonedNodes(one)).toEqual([])
  })

  test('a host in no cluster reboots, and the command waits until it is back', async () => {
    const one = site.lab.host('one')
    const free = site.lab.host('free')
    await enrolHosts(one, [free])
    const before = readBootCount(free)
    expect(await runOn(one, 'drover reboot free --yes --wait')).toContain('Done: free is back')
    expect(readBootCount(free)).toBe(before + 1)
  })
})
