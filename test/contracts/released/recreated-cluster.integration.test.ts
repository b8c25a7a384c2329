import { cpSync, existsSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { dataDirAt } from '../../../packages/coordinator/src/system/data-dir.ts'
import { openDatabase } from '../../../packages/coordinator/src/app/startup/open-database.ts'
import { readClusterIdentities } from '../../../packages/coordinator/src/store/cluster-identities.ts'
import { readJoinTokens } from '../../../packages/coordinator/src/store/auth/join-tokens.ts'
import { callApi } from '../../kit/coordinator/call-api.ts'
import { createTestClock } from '../../kit/coordinator/clock.ts'
import { startTestCoordinator, type TestCoordinator } from '../../kit/coordinator/coordinator.ts'
import { unpackReleaseFixture } from './unpack.ts'

// In this fixture, release 3312bca9 created a cluster named home three times and deleted the first two.

const NOW = 1_798_271_200_000
/** The backups of the first, second and current cluster. */
const BACKUPS = [['of-first', 'of-first-dated-ahead'], ['of-second'], ['of-third', 'of-third-dated-back']]

const fixture = { folder: '', root: '' }
beforeEach(() => {
  fixture.folder = unpackReleaseFixture('3312bca9', 'recreated-home.tar.gz')
  fixture.root = join(fixture.folder, 'coordinator')
})
afterEach(() => rmSync(fixture.folder, { recursive: true }))

const withCoordinator = async <T>(work: (coordinator: TestCoordinator) => Promise<T>): Promise<T> => {
  const coordinator = await startTestCoordinator({ root: fixture.root, clock: createTestClock(NOW) })
  try {
    return await work(coordinator)
  } finally {
    await coordinator.stop()
  }
}

const backupsByCluster = async ({ context }: TestCoordinator): Promise<string[][]> => {
  const files = await context.backups.list()
  return (await readClusterIdentities(context.db)).map(({ uid }) =>
    files.flatMap((file) => (file.uid === uid ? [file.snapshot.name] : [])).toSorted(),
  )
}

it('an upgrade assigns backups to the right one of three same-named clusters, whatever their dates', async () => {
  await withCoordinator(async (coordinator) => {
    expect(await backupsByCluster(coordinator)).toEqual(BACKUPS)
    expect([...coordinator.context.state.backups.keys()].toSorted()).toEqual([
      'home/of-third',
      'home/of-third-dated-back',
    ])
    expect(coordinator.lines.filter(({ sentence }) => sentence.startsWith('moved the backups'))).toHaveLength(
      2,
    )
  })
  expect(readdirSync(join(fixture.root, 'snapshots/home')).toSorted()).toEqual([
    'of-third-dated-back.copy',
    'of-third.copy',
  ])
})

it('a recreated cluster shows none of the history or tokens of deleted clusters with its name', async () => {
  await withCoordinator(async (coordinator) => {
    const token = await coordinator.token('admin', { cluster: 'home', owner: 'tenant' })
    const get = async (path: string): Promise<string> =>
      (await callApi(coordinator, `GET /api/v1/${path}`, { token })).text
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

it('the backup migration completes on the next start after failing midway', async () => {
  const opened = await openDatabase(dataDirAt(fixture.root), { now: NOW })
  const [first, second] = await readClusterIdentities(opened.db)
  await opened.close()
  const obstacle = join(fixture.root, 'snapshots', second?.uid ?? '')
  writeFileSync(obstacle, '')
  await expect(withCoordinator(backupsByCluster)).rejects.toThrow("can't be used for snapshot backups")
  expect(existsSync(join(fixture.root, 'snapshots', first?.uid ?? '', 'of-first.copy'))).toBe(true)
  rmSync(obstacle)
  expect(await withCoordinator(backupsByCluster)).toEqual(BACKUPS)
})

it('repeating the upgrade from the old database assigns the backups to the same cluster UIDs', async () => {
  const database = join(fixture.root, 'drover.db')
  const before = join(fixture.folder, 'before.db')
  cpSync(database, before)
  await withCoordinator(backupsByCluster)
  renameSync(before, database)
  expect(await withCoordinator(backupsByCluster)).toEqual(BACKUPS)
})
