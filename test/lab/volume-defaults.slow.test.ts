import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { Volume } from '@drover/protocol/volumes'
import { findRestic } from '../kit/restic.ts'
import { checkApplications } from './applications/check.ts'
import { deployApplications } from './applications/deploy.ts'
import { buildImages, preloadImages } from './applications/images.ts'
import { skipWithoutApplications } from './applications/requirements.ts'
import { DATABASE_CLAIM, NOTES_CLAIM } from './applications/writes.ts'
import { parseStatedLosses } from './drover/application-operations.ts'
import { openQuickStart, type QuickStart } from './drover/quick-start.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const DATABASES: readonly string[] = [DATABASE_CLAIM, NOTES_CLAIM]

describe.skipIf(skipOrFail() || skipWithoutApplications('volume-defaults'))(
  "the README's cluster, whose spec nobody edits",
  { timeout: 3_600_000 },
  () => {
    let tour: QuickStart
    const type = async (line: string) => {
      const output = await tour.type(`{ ${line}; } 2>&1`)
      process.stdout.write(`$ ${line}\n${output}`)
      return output
    }
    const awaitOutput = (line: string, pattern: RegExp) =>
      until(line, async () => pattern.exec(await tour.type(`${line} || true`)), {
        limitMs: 300_000,
        everyMs: 3000,
      })

    beforeAll(async () => {
      tour = await openQuickStart({
        name: 'volume-defaults',
        hosts: ['one', 'two', 'three'].map((name) => ({ name })),
      })
      const images = await buildImages(tour.laptop.home)
      await Promise.all([
        tour.type(tour.blocks.install),
        ...tour.lab.hosts().map((host) => preloadImages(host, images)),
      ])
      await type(`${tour.blocks.up} --recovery-key-file recovery.key --yes`)
      await type(
        `drover artifacts import ${findRestic() ?? ''} --kind restic --arch ${process.arch === 'arm64' ? 'arm64' : 'amd64'}`,
      )
    }, 1_800_000)
    afterAll(() => tour.close())

    test('has a backup of its objects at once', async () => {
      const [snapshot] = JSON.parse(await tour.type('drover get snapshots home -o json')) as {
        name: string
      }[]
      expect(await awaitOutput('drover get backups home', new RegExp(snapshot.name))).toHaveLength(1)
    })

    test("gets its databases back after their host's power cut, at most 20 minutes old", async () => {
      const applications = await deployApplications(tour, 'two')
      const stop = applications.client.keepWriting(tour.lab.host('one').address)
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
      const screen = await type(
        'drover replace host two --shrink --recovery-key-file recovery.key --yes --wait',
      )
      const losses = parseStatedLosses(screen, lostAt)
      expect(await checkApplications(applications, losses)).toEqual([])
      const minutes = losses
        .filter(({ claim }) => DATABASES.includes(claim))
        .map(({ from }) => (lostAt - from) / 60_000)
      expect(minutes.map((lost) => lost <= 20)).toEqual([true, true])
    })
  },
)
