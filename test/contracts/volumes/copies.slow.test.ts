// What a copy costs, and what it may and may not bring back.
import { cpSync, globSync, mkdirSync, readFileSync, rmSync } from 'node:fs'
import { basename, join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { forgetBackups } from '../../../packages/coordinator/src/backups/volumes/records.ts'
import { ageRepository, measureCopyTraffic, repositoryOfHome } from '../../kit/coordinator/copy-traffic.ts'
import { restartAsTakeover, restartCoordinatorWith } from '../../kit/coordinator/restore-backup.ts'
import { connectHost, disconnectHost } from '../../kit/coordinator/scripted-host.ts'
import { useVolumeSite } from '../../kit/coordinator/volume-site.ts'

const site = useVolumeSite()
const { fixture, api, apply, runUntil, volume } = site
const HOUR_MS = 3_600_000
const KEEP_MANY = "volumeBackups: { schedule: '0 */6 * * *' }"
const KEEP_ONE = "volumeBackups: { schedule: '0 */6 * * *', keep: 1, keepDaily: 0 }"

const copyOn = (name: string) => `${site.roots[name]}/var/lib/drover/volume-backups`
const snapshotsIn = (folder: string) =>
  globSync(`${folder}/**/snapshots/*`).map((path) => basename(path).slice(0, 8))
const listed = async () => (await volume()).backups.map(({ id }) => id)
const remembered = () => readFileSync(join(site.repository(), 'deleted'), 'utf8').split('\n').filter(Boolean)
const settle = async (ms = 0) => {
  fixture.coordinator.clock.advance(ms)
  await site.awaitIdle()
  // An update fails if a file is deleted meanwhile, and is repeated after this delay.
  const copies = [...repositoryOfHome(site).volumes.copies.values()]
  if (copies.some(({ failure }) => failure !== undefined)) fixture.coordinator.clock.advance(15_000)
  await site.awaitCopies()
}
const start = async (settings = KEEP_MANY) => {
  await apply(settings)
  await runUntil(async () => (await volume()).state === 'saved')
  await settle()
}
const tempFolder = (name: string): string => {
  const folder = `${fixture.coordinator.root}-${name}`
  mkdirSync(folder)
  onTestFinished(() => rmSync(folder, { recursive: true }))
  return folder
}
/** Returns a function that sets the folders back to what they have now. */
const preserve = (...folders: readonly string[]) => {
  const kept = tempFolder('kept')
  for (const [at, folder] of folders.entries()) cpSync(folder, join(kept, String(at)), { recursive: true })
  return () => {
    for (const [at, folder] of folders.entries()) {
      rmSync(folder, { recursive: true, force: true })
      cpSync(join(kept, String(at)), folder, { recursive: true })
    }
  }
}

it('a backup costs its copies no more in an aged repository, whose deletions are then forgotten', async () => {
  await start()
  const young = await measureCopyTraffic(site)
  await ageRepository(site, { present: 500, deleted: 2000 })
  await measureCopyTraffic(site)
  expect(await measureCopyTraffic(site)).toBeLessThan(1.5 * young)
  expect(remembered()).toEqual([])
})

it('a copy that has lost a file gets it again with the next backup', async () => {
  await start()
  for (const path of globSync(`${copyOn('node-2')}/*/snapshots/*`)) rmSync(path)
  await site.backUp()
  await settle()
  expect(snapshotsIn(copyOn('node-2')).toSorted()).toEqual((await listed()).toSorted())
})

it("a host's copy follows new and expired backups", async () => {
  await start(KEEP_ONE)
  await site.nextBackup()
  await runUntil(async () => (await listed()).length === 1)
  await settle()
  expect(snapshotsIn(copyOn('node-2'))).toEqual(await listed())
  // A deletion is remembered until the copy's next position shows that the file has gone.
  const deleted = remembered()
  expect(deleted).not.toEqual([])
  await site.backUp()
  await settle()
  expect(remembered().filter((file) => deleted.includes(file))).toEqual([])
})

it('a target is listed hourly, and not for each backup', async () => {
  const target = tempFolder('target')
  await site.drover(`backup target add nas ${target}`)
  await start()
  for (const path of globSync(`${target}/**/snapshots/*`)) rmSync(path)
  await site.backUp()
  await settle()
  expect(snapshotsIn(target)).toEqual((await listed()).slice(0, 1))
  await settle(HOUR_MS)
  await runUntil(() => snapshotsIn(target).length === 2)
})

it('a host that was away for 110,000 more deletions and a restart returns no expired backup', async () => {
  await start()
  const repository = repositoryOfHome(site)
  const expired = repository.volumes.backups.get('shop/data')
  await site.backUp()
  await settle()
  const [kept] = await listed()
  const holder = () => fixture.site.hosts[1]
  await disconnectHost(fixture.coordinator, holder())
  await forgetBackups(repository, expired)
  for (const deleted of [110_000, 1]) await ageRepository(site, { present: 0, deleted })
  await site.awaitIdle()
  // The host has none of the others.
  expect(remembered()).toEqual([expired[0].file, `snapshots/${expired[0].snapshot}`])
  await site.restart(restartCoordinatorWith)
  await disconnectHost(fixture.coordinator, holder())
  await site.awaitIdle()
  await connectHost(fixture.coordinator, holder(), fixture.site.nodes)
  await settle()
  expect([await listed(), snapshotsIn(copyOn('node-2'))]).toEqual([[kept], [kept]])
})

it.each([
  ['a copy is set back', 'node-2', false],
  ['a copy is set back, and the repository is lost', 'node-2', true],
  ['a standby with an older repository takes over', null, false],
])('deleted backups stay deleted, and a later one stays, after %s', async (_, host, isLost) => {
  await start(KEEP_ONE)
  const repository = site.repository()
  const setBack = preserve(host === null ? repository : copyOn(host))
  // The deletion then covers a backup that only the older folder has.
  await site.nextBackup()
  await runUntil(async () => (await listed()).length === 1)
  expect((await api('DELETE /api/v1/clusters/home/volumes/shop/data/backups')).json.deleted).toBe(1)
  await runUntil(async () => (await listed()).length === 1)
  await apply(KEEP_MANY)
  await settle()
  await settle(HOUR_MS)
  const later = await listed()
  expect([later.length, remembered()]).toEqual([1, []])
  await site.restart(async () => {
    await restartAsTakeover(fixture)
    setBack()
    await restartCoordinatorWith(fixture, () => isLost && rmSync(repository, { recursive: true }))
  })
  await settle()
  await settle()
  // A standby may find a backup due before the copies have answered.
  const now = await listed()
  expect(now.slice(host === null ? -1 : 0)).toEqual(later)
  expect(snapshotsIn(copyOn('node-2')).toSorted()).toEqual(now.toSorted())
})
