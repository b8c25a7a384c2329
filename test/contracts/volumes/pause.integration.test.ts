import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { buildClaim, useVolumeSite } from '../../kit/coordinator/volume-site.ts'
import { STORAGE } from '../step/volume-cases.ts'

const site = useVolumeSite()
const { fixture, apply, runUntil, volume, findings } = site

const storage = () => `${site.roots['node-2']}${STORAGE}`
const write = (path: string, text: string) => writeFileSync(`${storage()}/${path}`, text)
const shadowCopies = () => readdirSync(storage()).filter((name) => name.startsWith('.shadow-'))
const modesOf = async (name = 'data') => (await volume(name)).backups.map(({ mode }) => mode)
const untilSaved = (name = 'data') => runUntil(async () => (await volume(name)).state === 'saved')
const pass = async (minutes: number) => {
  fixture.coordinator.clock.advance(minutes * 60_000)
  await site.awaitIdle()
}

it('a database is paused from its first backup on, every 15 minutes, and other claims are not', async () => {
  site.setClaim(buildClaim('files'))
  write('data/PG_VERSION', '17')
  await apply('')
  await untilSaved()
  await untilSaved('files')
  await pass(61)
  const files = await modesOf('files')
  await pass(15)
  expect([await modesOf(), await modesOf('files'), await findings()]).toEqual([
    ['pause', 'pause', 'pause'],
    files,
    [],
  ])
  expect(files).not.toContain('pause')
  expect(
    shadowCopies().map((name) => readFileSync(`${storage()}/${name}/volume/PG_VERSION`, 'utf8')),
  ).toEqual(['17'])
})

it("a database that appears after its claim's first backup is paused at the next quarter", async () => {
  await apply('')
  await untilSaved()
  write('data/PG_VERSION', '17')
  await pass(15)
  expect(await modesOf()).toEqual(['pause', 'live'])
})

it("the spec's own schedule applies to the databases too, which are still paused", async () => {
  write('data/PG_VERSION', '17')
  await apply("volumeBackups: { schedule: '0 0 1 1 *' }")
  await untilSaved()
  await pass(120)
  expect([await modesOf(), await findings()]).toEqual([['pause'], []])
})

it('the mode live removes the shadow copy', async () => {
  write('data/PG_VERSION', '17')
  await apply('')
  await untilSaved()
  await apply('volumeBackups: { databases: { mode: live } }')
  await runUntil(async () => (await modesOf())[0] === 'live')
  expect([shadowCopies(), await findings()]).toEqual([[], []])
})

it.each([
  ["k3s's threshold", '', 'pause'],
  [
    'a threshold that the spec has raised to that',
    'options: { kubelet-arg: ["eviction-hard=nodefs.available<12%"] }',
    'live',
  ],
  ['a threshold in bytes', 'options: { kubelet-arg: ["eviction-hard=nodefs.available<200Mi"] }', 'live'],
])(
  'a small database on a disk with 12 % free is paused unless that crosses %s',
  async (_title, options, mode) => {
    write('data/PG_VERSION', '17')
    write('data/table', 'x'.repeat(1_400_000))
    site.hostFreeBytes = 120_000_000
    await apply(options)
    await untilSaved()
    expect(await modesOf()).toEqual([mode])
  },
)

it('without room, the shadow copy goes, and the live copy of an idle database is consistent', async () => {
  write('data/PG_VERSION', '17')
  await apply('')
  await untilSaved()
  site.hostFreeBytes = 50_000_000
  await pass(15)
  await site.awaitIdle()
  expect([await modesOf(), shadowCopies(), await findings()]).toEqual([['live', 'pause'], [], []])
  expect((await volume()).backups[0]).toMatchObject({
    consistent: true,
    whyLive: expect.stringContaining("its host's disk has no room") as string,
  })
})

it("a deleted claim's backups are reported after a week, and the printed command deletes only the old ones", async () => {
  for (const name of ['old', 'recent']) site.setClaim(buildClaim(name))
  await apply('volumeBackups: true')
  for (const name of ['old', 'recent']) await untilSaved(name)
  site.claims.delete('shop/old')
  await pass(8 * 24 * 60)
  site.claims.delete('shop/recent')
  await pass(11)
  const [command] = /volume delete-backups .*/.exec((await site.drover('status home')).out)
  await site.drover(`${command} --confirm home`)
  expect((await site.list()).volumes.map(({ name }) => name)).toEqual(['shop/data', 'shop/recent'])
})
