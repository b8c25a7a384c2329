import { DROVER_LAYOUT } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { skipWithoutApplications } from './applications/requirements.ts'
import { type ApplicationSite, openApplicationSite } from './drover/application-site.ts'
import { startRequestRecorder, waitUntilWorking } from './drover/host-loss.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const DATABASE = 'StatefulSet accounts/accounts-postgresql'
const WAIT = { limitMs: 300_000, everyMs: 1000 }
/** The usual limit of a connection attempt, which the status must not wait for. */
const TCP_TIMEOUT_MS = 10_000

const isSkipped = skipOrFail() || skipWithoutApplications('coordinator-host-off')

describe.skipIf(isSkipped)('the host with the coordinator and the database loses power', () => {
  let site: ApplicationSite
  let recorder: ReturnType<typeof startRequestRecorder>
  let cutAt = 0
  const alerts = (type: string) => recorder.requests(new RegExp(`"type":"${type}".*can't reach the Drover`))
  const status = async (options: string) => {
    const began = Date.now()
    const output = await site.tour.type(`drover status ${options} || test $? = 1`)
    const ms = Date.now() - began
    process.stdout.write(`${String(began - cutAt)} ms after the cut, in ${String(ms)} ms:\n${output}\n`)
    expect(ms).toBeLessThan(TCP_TIMEOUT_MS)
    return output
  }

  beforeAll(async () => {
    site = await openApplicationSite('coordinator-off', ['one', 'two', 'three'], { volumesOn: 'one' })
    recorder = startRequestRecorder(site.tour.lab)
    await site.type(`drover notify add hook --to ${recorder.url}/hook --from-hosts`)
    for (const name of ['two', 'three']) {
      const isWatching = async () =>
        (await site.tour.lab.host(name).sh(`test -e ${DROVER_LAYOUT.state}/coordinator-watch.json`)).code ===
        0
      await until(`${name} to get the channel`, async () => (await isWatching()) || null, WAIT)
    }
  }, 1_800_000)
  afterAll(() => site.tour.close())

  test('the status names the host and the database, as soon as etcd has a leader', async () => {
    await site.tour.lab.host('one').powerCut()
    cutAt = Date.now()
    const first = await until('a reading', async () => {
      const output = await status('2>&1')
      return output.includes("doesn't know which") ? null : output
    })
    expect(first).toMatch(new RegExp(`(?:no answer from one|one is down)[^]*ready pod is left.*${DATABASE}`))
    expect(first).toMatch(/volume backups .* have stopped/)
  })

  test('both other hosts alert before the usual three minutes, with the database', async () => {
    await until('two alerts', () => alerts('begun').length === 2 || null, WAIT)
    process.stdout.write(`${String(Date.now() - cutAt)} ms after the cut:\n${alerts('begun').join('\n')}\n`)
    for (const alert of alerts('begun'))
      expect(alert).toMatch(new RegExp(`one is down.*${DATABASE}.*down for 60 s.*volume backups`))
    expect(JSON.parse(await status('--check -o json'))).toMatchObject({
      clusters: [
        { nodes: [{ name: 'one', confirmed: true }], down: expect.arrayContaining([DATABASE]) as string[] },
      ],
    })
  })

  test(
    'after its boot, the alerts are resolved and the applications work',
    { timeout: 900_000 },
    async () => {
      await site.tour.lab.host('one').boot()
      await until('two resolutions', () => alerts('over').length === 2 || null, WAIT)
      await waitUntilWorking(site.tour)
      expect([await site.judge(async () => undefined), alerts('begun').length]).toEqual([[], 2])
    },
  )
})
