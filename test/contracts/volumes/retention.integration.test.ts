import { truncateSync, writeFileSync } from 'node:fs'
import { formatMessage } from '@drover/protocol'
import { expect, it } from 'vitest'
import { callApi } from '../../kit/coordinator/call-api.ts'
import { SMALL_SPEC } from '../../kit/coordinator/drive.ts'
import {
  copyDatabaseManually,
  restartCoordinatorWith,
  restoreDatabaseBackup,
} from '../../kit/coordinator/restore-backup.ts'
import { planFindingsOf } from '../../kit/coordinator/use-backups.ts'
import { useVolumeSite } from '../../kit/coordinator/volume-site.ts'
import { STORAGE } from '../step/volume-cases.ts'

const site = useVolumeSite()
const { fixture, api, apply, nextBackup, volume } = site
const DAY_MS = 86_400_000

const ids = async () => {
  await site.awaitIdle()
  return (await volume()).backups.map(({ id }) => id)
}
const withBackups = async (settings: string, count: number, gapMs?: number) => {
  await apply(`volumeBackups: ${settings}`)
  await site.runUntil(async () => (await volume()).state === 'saved')
  for (let made = 1; made < count; made += 1) await nextBackup(gapMs)
  fixture.admin = await fixture.coordinator.token('admin')
  return ids()
}
const status = async () => (await site.drover('status home')).out.replaceAll(/\s+/g, ' ')

it('a lower count names the backups that would go, and deletes them after seven days and a restart', async () => {
  const before = await withBackups('{ keep: 10, keepDaily: 0 }', 3)
  const day = new Date(fixture.coordinator.clock.now() + 7 * DAY_MS).toISOString().slice(0, 10)
  const plan = await fixture.forecast(`${SMALL_SPEC}volumeBackups: { keep: 1, keepDaily: 0 }`)
  expect(planFindingsOf(plan).map((one) => formatMessage(one))).toContain(
    `the new spec doesn't keep 2 volume backups, which would be deleted 7 days after it is applied, on ${day} at the earliest`,
  )
  await apply('volumeBackups: { keep: 1, keepDaily: 0 }')
  await nextBackup(6 * DAY_MS)
  expect((await ids()).slice(1)).toEqual(before)
  expect(await status()).toContain(`3 volume backups of home will be deleted on ${day}`)
  await site.restart(restartCoordinatorWith)
  await nextBackup(DAY_MS / 2)
  expect((await ids()).slice(1)).toEqual(before)
  await nextBackup(DAY_MS)
  expect(await ids()).toHaveLength(1)
})

it('a cancelled spec deletes nothing, until an admin runs the command that the status prints', async () => {
  const before = await withBackups('{ keep: 10, keepDaily: 0 }', 2)
  const run = await fixture.approve(
    await fixture.forecast(`${SMALL_SPEC}volumeBackups: { keep: 1, keepDaily: 0 }\ntlsSans: [a.example]`),
  )
  await api(`POST /api/v1/runs/${String(run.json.id)}/cancel`)
  await nextBackup(20 * DAY_MS)
  await nextBackup()
  expect((await ids()).slice(2)).toEqual(before)
  const token = await fixture.coordinator.token('operator')
  const body = { endGracePeriod: true }
  expect(
    (await callApi(fixture.coordinator, 'POST /api/v1/clusters/home/pruning', { token, body })).status,
  ).toBe(403)
  const command = /To delete them now: drover (backup prune home \S+period)/.exec(await status())[1]
  expect((await site.drover(command)).code).toBe(0)
  expect(await ids()).toHaveLength(1)
})

it.each([
  ['turned off', 'volumeBackups: false'],
  ['ended for the claim', 'volumeBackups: { keep: 1, keepDaily: 0, exclude: [shop] }'],
])('backups that are %s never expire, and stay a week once they are on again', async (_how, settings) => {
  const before = await withBackups('{ keep: 1, keepDaily: 30 }', 9, DAY_MS)
  await apply(settings)
  fixture.coordinator.clock.advance(30 * DAY_MS)
  expect(await ids()).toEqual(before)
  await apply('volumeBackups: { keep: 1, keepDaily: 0 }')
  expect((await ids()).slice(1)).toEqual(before)
})

it('a denser schedule displaces no earlier backup', async () => {
  const before = await withBackups('{ keep: 2, keepDaily: 0 }', 2)
  await apply('volumeBackups: { keep: 2, keepDaily: 0, schedule: "*/10 * * * *" }')
  for (let count = 0; count < 3; count += 1) await nextBackup(600_000)
  expect((await ids()).slice(2)).toEqual(before)
})

it('a restored database with a lower count deletes nothing when it is confirmed', async () => {
  await withBackups('{ keep: 1, keepDaily: 0 }', 1)
  const older = await copyDatabaseManually(fixture)
  const before = await withBackups('{ keep: 5, keepDaily: 0 }', 3)
  await site.restart(() => restoreDatabaseBackup(fixture, older))
  await site.awaitCopies()
  expect((await site.drover('recovery confirm --yes')).code).toBe(0)
  expect(await ids()).toEqual(before)
})

it('a burst of requested backups deletes none, and a day later only requested ones', async () => {
  const scheduled = await withBackups('{ keep: 2, keepDaily: 0 }', 1)
  for (let count = 0; count < 3; count += 1) await site.backUp()
  const all = await ids()
  expect(all).toHaveLength(4)
  await nextBackup(DAY_MS + 60_000)
  expect((await ids()).slice(1)).toEqual([...all.slice(0, 2), ...scheduled])
})

it('a volume that shrinks gradually alerts, and a restore takes its largest backup', async () => {
  const file = `${site.roots['node-2']}${STORAGE}/data/file`
  writeFileSync(file, '')
  truncateSync(file, 100_000_000)
  const [full] = await withBackups('{ keep: 1, keepDaily: 0 }', 1)
  for (const megabytes of [75, 55, 40]) {
    truncateSync(file, megabytes * 1_000_000)
    await nextBackup()
    await site.awaitIdle()
  }
  expect((await volume()).reason).toBe(`it has only 40.0 MB, and had 100.0 MB in backup ${full}`)
  expect(await site.findings()).toEqual(['asks finding.volume-shrunk'])
  const plan = await api('POST /api/v1/clusters/home/volumes/restore', { claims: ['shop/data'] })
  expect(planFindingsOf(plan)[0]).toMatchObject({ args: { backup: full } })
})
