import * as fs from 'node:fs'
import { dirname } from 'node:path'
import { expect, it } from 'vitest'
import { useVolumeSite } from '../../kit/coordinator/volume-site.ts'
import { STORAGE } from '../step/volume-cases.ts'

const site = useVolumeSite()
const { fixture, api, apply, runUntil, volume, findings } = site

const at = (path: string) => `${site.roots['node-2']}${STORAGE}/data/${path}`
const write = (path: string, text = String(Math.random())) => {
  fs.mkdirSync(dirname(at(path)), { recursive: true })
  fs.writeFileSync(at(path), text)
}
/** Makes a folder too large to be copied without need. */
const fill = (folder: string) => {
  write(`${folder}/0`)
  for (let number = 1; number <= 2000; number += 1) fs.linkSync(at(`${folder}/0`), at(`${folder}/${number}`))
}
const copiedFiles = () =>
  fs.globSync('.shadow-*/volume/{*,*/file}', { cwd: at('..') }).map((path) => path.split('/volume/')[1])
const backUpFirst = async () => {
  await apply('')
  await runUntil(async () => (await volume()).backups.length > 0)
  const { state, backups } = await volume()
  return [state, backups[0].mode, backups[0].consistent, await findings()]
}

it.each([
  ['only gains files', () => write(String(Math.random())), 'live'],
  ['is rewritten', () => write('file'), 'pause'],
  ['grows', () => fs.appendFileSync(at('file'), 'more'), 'pause'],
  ['loses a file', () => fs.rmSync(at('file'), { force: true }), 'pause'],
])(
  'a claim of an unknown program that %s while it is read is paused only if it must be',
  async (_title, change, mode) => {
    write('file')
    site.whileReading = change
    expect(await backUpFirst()).toEqual(['saved', mode, true, []])
  },
)

it.each([
  ['a download', () => fs.appendFileSync(at('media/file'), 'more'), []],
  [
    'a download that ends',
    () => fs.existsSync(at('media/file')) && fs.renameSync(at('media/file'), at('media/film')),
    [],
  ],
  ['a file that keeps being rewritten', () => write('media/file'), ['media/file']],
])(
  'with %s in a large folder beside a database, the folder is copied only if it must be',
  async (_title, change, copied) => {
    write('app.sqlite')
    write('media/file')
    fill('media')
    site.whileReading = change
    expect(await backUpFirst()).toEqual(['saved', 'pause', true, []])
    expect(copiedFiles().filter((path) => path.startsWith('media/'))).toEqual(copied)
  },
)

it.each([
  ['a growing log', () => fs.appendFileSync(at('file'), 'more'), ['saved', 'live', true, []]],
  [
    'a rewritten file',
    () => write('file'),
    ['unreliable', 'live', false, ['asks finding.volume-unreliable']],
  ],
])('without room for a pause, %s decides whether the claim is saved', async (_title, change, expected) => {
  write('file')
  Object.assign(site, { hostFreeBytes: 0, whileReading: change })
  expect(await backUpFirst()).toEqual(expected)
})

it('inconsistent backups are retried and then alert, and a restore takes the consistent one', async () => {
  write('file')
  await apply("volumeBackups: { schedule: '0 0 1 1 *', keep: 1 }")
  await runUntil(async () => (await volume()).state === 'saved')
  const { id } = (await site.backUp()).backups[0]
  Object.assign(site, { hostFreeBytes: 0, whileReading: () => write('file') })
  const { state, reason } = await site.backUp()
  expect([state, await findings()]).toEqual(['unreliable', ['note finding.volume-unreliable']])
  expect(reason).toContain("less than 15% of its host's disk free")
  for (let count = 0; count < 2; count += 1) await site.nextBackup(15 * 60_000)
  expect([(await findings())[0], (await volume()).defaultBackup]).toEqual([
    'asks finding.volume-unreliable',
    id,
  ])
  fixture.coordinator.clock.advance(3 * 86_400_000)
  fixture.admin = await fixture.coordinator.token('admin')
  await site.backUp()
  await site.awaitIdle()
  const plan = await api('POST /api/v1/clusters/home/volumes/restore', { claims: ['shop/data'] })
  expect(plan.text).toMatch(new RegExp(`is of one instant.*shop/data --backup ${id}`, 's'))
  await apply('volumeBackups: { claims: [{ name: data, mode: live }] }')
  expect([(await volume()).state, String(await findings()).includes('unreliable')]).toEqual(['saved', false])
})
