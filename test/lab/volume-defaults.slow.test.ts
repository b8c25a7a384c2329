import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { Volume } from '@drover/protocol/volumes'
import { skipWithoutApplications } from './applications/requirements.ts'
import { DATABASE_CLAIM, NOTES_CLAIM } from './applications/writes.ts'
import { parseStatedLosses } from './drover/application-operations.ts'
import { type ApplicationSite, openApplicationSite } from './drover/application-site.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const DATABASES: readonly string[] = [DATABASE_CLAIM, NOTES_CLAIM]

describe.skipIf(skipOrFail() || skipWithoutApplications('volume-defaults'))(
  "the README's cluster, whose spec nobody edits",
  { timeout: 3_600_000 },
  () => {
    let site: ApplicationSite
    let tour: ApplicationSite['tour']
    const awaitOutput = (line: string, pattern: RegExp) =>
      until(line, async () => pattern.exec(await tour.type(`${line} || true`)), {
        limitMs: 300_000,
        everyMs: 3000,
      })

    beforeAll(async () => {
      site = await openApplicationSite('volume-defaults', ['one', 'two', 'three'])
      tour = site.tour
    }, 1_800_000)
    afterAll(() => tour.close())

    test('has a backup of its objects at once', async () => {
      const [snapshot] = JSON.parse(await tour.type('drover get snapshots home -o json')) as {
        name: string
      }[]
      expect(await awaitOutput('drover get backups home', new RegExp(snapshot.name))).toHaveLength(1)
    })

    test("gets its databases back after their host's power cut, at most 20 minutes old", async () => {
      const stop = site.client.keepWriting(tour.lab.host('one').address)
      const hasScheduledBackups = async () =>
        (JSON.parse(await tour.type('drover get volumes home -o json')) as Volume[])
          .filter(({ name, backups }) => DATABASES.includes(name) && backups.length > 1)
          .filter(({ backups: [newest] }) => newest.mode === 'pause').length === DATABASES.length
      await until('the second backups', async () => (await hasScheduledBackups()) || null, {
        limitMs: 1_500_000,
        everyMs: 20_000,
      })
      await tour.lab.host('two').powerCut()
      const lostAt = Date.now()
      await stop()
      await awaitOutput('drover status', /two has been down/)
      const screen = await site.type(
        'drover replace host two --shrink --recovery-key-file recovery.key --yes --wait',
      )
      const losses = parseStatedLosses(screen, lostAt)
      expect(await site.judge(async () => losses)).toEqual([])
      const minutes = losses
        .filter(({ claim }) => DATABASES.includes(claim))
        .map(({ from }) => (lostAt - from) / 60_000)
      expect(minutes.map((lost) => lost <= 20)).toEqual([true, true])
    })
  },
)
