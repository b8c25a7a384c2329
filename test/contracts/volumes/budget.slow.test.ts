import { writeFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import {
  spentBudgetsOf,
  volumeStatesOf,
} from '../../../packages/coordinator/src/backups/volumes/volume-state.ts'
import { restartCoordinatorWith } from '../../kit/coordinator/restore-backup.ts'
import { buildClaim, useVolumeSite } from '../../kit/coordinator/volume-site.ts'

const site = useVolumeSite()
const { fixture, apply, runUntil, volume, findings } = site
const HOUR_MS = 3_600_000
const context = () => fixture.coordinator.context
const pass = async (ms: number) => {
  fixture.coordinator.clock.advance(ms)
  await site.awaitIdle()
}

it("one claim's backup spends the budget of every disk with a copy, and delays another's, also after a restart", async () => {
  site.setClaim(buildClaim('media'))
  const claims = "[{ name: data, schedule: '*/15 * * * *' }]"
  await apply(`volumeBackups: { schedule: '0 0 1 1 *', databases: { dailyBudgetGb: 1 }, claims: ${claims} }`)
  await runUntil(async () => (await site.list()).volumes.every(({ state }) => state === 'saved'))
  await site.awaitCopies()
  site.addedBytes = 750_000_000
  await site.api('POST /api/v1/clusters/home/volumes/backup', { claims: ['shop/media'] })
  await runUntil(async () => (await volume('media')).backups.length === 2)
  site.addedBytes = 0
  await site.restart(restartCoordinatorWith)
  await pass(HOUR_MS)
  const hoursLeft = [...spentBudgetsOf(context().state).values()].map((until) =>
    Math.round((until - context().now()) / HOUR_MS),
  )
  expect(hoursLeft).toEqual([17, 17, 17])
  expect([(await volume()).backups.length, await findings()]).toEqual([
    1,
    ['note finding.volume-over-budget'],
  ])
  await pass(5.5 * HOUR_MS)
  expect([(await volume()).backups.length, await findings()]).toEqual([2, []])
})

it('what a prune rewrites counts too', async () => {
  await apply("volumeBackups: { schedule: '0 0 1 1 *', databases: { dailyBudgetGb: 0.1 } }")
  await runUntil(async () => (await volume()).state === 'saved')
  await site.awaitCopies()
  const [volumes] = volumeStatesOf(context().state).values()
  const { prunedAt } = volumes.repository
  writeFileSync(`${site.repository()}/repacked`, Buffer.alloc(1_000_000))
  fixture.coordinator.clock.advance(24 * HOUR_MS)
  await runUntil(() => volumes.repository.prunedAt !== prunedAt)
  const minutesLeft = [...spentBudgetsOf(context().state).values()].map((until) =>
    Math.round((until - volumes.repository.prunedAt) / 60_000),
  )
  expect(minutesLeft).toEqual([14, 14, 14])
})
