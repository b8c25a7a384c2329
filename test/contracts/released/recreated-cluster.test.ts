import { cpSync, existsSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { homeAt } from '../../../packages/coordinator/src/home.ts'
import { openDatabase } from '../../../packages/coordinator/src/open-database.ts'
import { assignCopies } from '../../../packages/coordinator/src/copies/assign-copies.ts'
import { readIdentities } from '../../../packages/coordinator/src/store/cluster-identities.ts'
import { readJoinTokens } from '../../../packages/coordinator/src/store/join-tokens.ts'
import { call } from '../../kit/coordinator/call.ts'
import { createTestClock } from '../../kit/coordinator/clock.ts'
import { startTestCoordinator, type TestCoordinator } from '../../kit/coordinator/coordinator.ts'
import { unpack } from './unpack.ts'

// In this fixture, release 3312bca9 created a cluster named home three times and deleted the first two.

const AT = 1_798_271_200_000
/** The backups of the first, second and current cluster. */
const BACKUPS = [['of-first', 'of-first-dated-ahead'], ['of-second'], ['of-third', 'of-third-dated-back']]

const held = { folder: '', root: '' }
beforeEach(() => {
  held.folder = unpack('3312bca9', 'recreated-home.tar.gz')
  held.root = join(held.folder, 'coordinator')
})
afterEach(() => rmSync(held.folder, { recursive: true }))

const started = async <T>(work: (coordinator: TestCoordinator) => Promise<T>): Promise<T> => {
  const coordinator = await startTestCoordinator({ root: held.root, clock: createTestClock(AT) })
  try {
    return await work(coordinator)
  } finally {
    await coordinator.stop()
  }
}

const backupsByCluster = async ({ context }: TestCoordinator): Promise<string[][]> => {
  const files = await context.copies.list()
  return (await readIdentities(context.db)).map(({ uid }) =>
    files.flatMap((file) => (file.uid === uid ? [file.snapshot.name] : [])).toSorted(),
  )
}

it("assigns each backup to the right cluster regardless of its date, and doesn't move the current cluster's backups", async () => {
  await started(async (coordinator) => {
    expect(await backupsByCluster(coordinator)).toEqual(BACKUPS)
    expect([...coordinator.context.world.copies.keys()].toSorted()).toEqual([
      'home/of-third',
      'home/of-third-dated-back',
    ])
    expect(coordinator.lines.filter(({ sentence }) => sentence.startsWith('moved the backups'))).toHaveLength(
      2,
    )
  })
  expect(readdirSync(join(held.root, 'snapshots/home')).toSorted()).toEqual([
    'of-third-dated-back.copy',
    'of-third.copy',
  ])
})

it('shows the current cluster only its own history and tokens', async () => {
  await started(async (coordinator) => {
    const token = await coordinator.token('admin', { cluster: 'home', owner: 'tenant' })
    const get = async (path: string): Promise<string> =>
      (await call(coordinator, `GET /api/v1/${path}`, { token })).text
    expect([JSON.parse(await get('runs')), JSON.parse(await get('forecasts'))]).toMatchObject([[{}], [{}]])
    expect(JSON.parse(await get('access'))).toMatchObject([{ name: 'tenant' }, { name: 'third' }])
    const log = await get('log')
    expect(log).toContain('of-third')
    expect(log).not.toMatch(/of-first|of-second|delet/)
    const joins = await readJoinTokens(coordinator.context.db)
    expect(joins.filter(({ cluster, revokedAt }) => cluster !== null && revokedAt === null)).toMatchObject([
      { labels: { of: 'third' } },
    ])
  })
})

it('reaches the same result when the first start failed midway through moving backups', async () => {
  const opened = await openDatabase(homeAt(held.root), { now: AT })
  const [first, second] = await readIdentities(opened.db)
  await opened.close()
  const obstacle = join(held.root, 'snapshots', second?.uid ?? '')
  writeFileSync(obstacle, '')
  await expect(started(backupsByCluster)).rejects.toThrow("can't be used for snapshot backups")
  expect(existsSync(join(held.root, 'snapshots', first?.uid ?? '', 'of-first.copy'))).toBe(true)
  rmSync(obstacle)
  expect(await started(backupsByCluster)).toEqual(BACKUPS)
})

it('derives the same cluster UIDs again from the pre-upgrade database', async () => {
  const [database, before] = [join(held.root, 'drover.db'), join(held.folder, 'before.db')]
  cpSync(database, before)
  await started(backupsByCluster)
  renameSync(before, database)
  expect(await started(backupsByCluster)).toEqual(BACKUPS)
})

it('finds the backups of a cluster that an older release recreated after a rollback', async () => {
  writeFileSync(join(held.root, 'snapshots/home.owner'), 'home.1\n')
  await started(async ({ context }) => {
    expect([...context.world.copies.keys()]).toContain('home/of-third')
    expect([...context.world.copies.keys()].join()).not.toMatch(/first|second/)
    await assignCopies(context)
    expect(await context.copies.list()).toHaveLength(5)
  })
})
