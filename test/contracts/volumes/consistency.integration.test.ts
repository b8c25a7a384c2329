import { spawn } from 'node:child_process'
import { once } from 'node:events'
import * as fs from 'node:fs'
import { dirname } from 'node:path'
import type { Condition } from '@drover/protocol'
import { buildSummaries, utcTimeFormatter } from '@drover/protocol/summary'
import { expect, it, onTestFinished } from 'vitest'
import { volumesOf } from '../../../packages/coordinator/src/backups/volumes/volume-state.ts'
import { type TrackedAlert, updateAlerts } from '../../../packages/coordinator/src/core/notify/alerts.ts'
import { unprovenAlertCauses } from '../../../packages/coordinator/src/health/notify/unproven-alerts.ts'
import { overviewFeedOf } from '../../../packages/coordinator/src/health/overview/feed.ts'
import { buildClaim, useVolumeSite } from '../../kit/coordinator/volume-site.ts'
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
  [
    'files that grow together',
    () => {
      for (const name of ['file', 'index']) fs.appendFileSync(at(`media/${name}`), 'more')
    },
    ['media/file'],
  ],
  [
    'a growing list of new files',
    () => {
      write(`media/${String(Math.random())}`)
      fs.appendFileSync(at('media/file'), 'more')
    },
    ['media/file'],
  ],
  ['a file that keeps being rewritten', () => write('media/file'), ['media/file']],
])(
  'with %s in a large folder beside a database, the folder is copied only if it must be',
  async (_title, change, copied) => {
    write('app.sqlite')
    write('media/file')
    write('media/index')
    fill('media')
    site.whileReading = change
    expect(await backUpFirst()).toEqual(['saved', 'pause', true, []])
    expect(copiedFiles().filter((path) => path.startsWith('media/'))).toEqual(copied)
  },
)

it.each([
  ['a growing log', () => fs.appendFileSync(at('file'), 'more'), ['saved', 'live', true, []]],
  [
    'a pair of growing files',
    () => {
      for (const name of ['file', 'index']) fs.appendFileSync(at(name), 'more')
    },
    ['unreliable', 'live', false, ['asks finding.volume-unreliable']],
  ],
  [
    'a rewritten file',
    () => write('file'),
    ['unreliable', 'live', false, ['asks finding.volume-unreliable']],
  ],
])('without room for a pause, %s decides whether the claim is saved', async (_title, change, expected) => {
  write('file')
  write('index')
  Object.assign(site, { hostFreeBytes: 0, whileReading: change })
  expect(await backUpFirst()).toEqual(expected)
})

/**
 * Maps a file, and copies each byte of its input into it. The hosts' folders are on tmpfs, which like ZFS
 * doesn't stamp such writes.
 */
const MAPPED_WRITER = `
import { dlopen, setUint8 } from 'node:ffi'
import { openSync, readSync } from 'node:fs'
const { mmap } = dlopen(null, { mmap: { arguments: ['pointer', 'u64', 'i32', 'i32', 'i32', 'i64'], return: 'pointer' } }).functions
const memory = mmap(0n, 4096n, 3, 1, openSync(process.argv[1], 'r+'), 0n)
for (const byte = Buffer.from('1'); ; readSync(0, byte) || process.exit()) {
  setUint8(memory, 0, byte[0])
  process.stdout.write('.')
}`

it.each([
  ['with room, is paused', undefined, true, ['saved', 'pause', true, []]],
  ['without room, is unreliable', 0, true, ['unreliable', 'live', false, ['asks finding.volume-unreliable']]],
  ['while it is idle, needs no pause', undefined, false, ['saved', 'live', true, []]],
])(
  "a program whose writes through mmap don't change a file's times, %s",
  async (_title, hostFreeBytes, isBusy, expected) => {
    write('file', 'data')
    const writer = spawn(process.execPath, ['--input-type=module', '-e', MAPPED_WRITER, at('file')])
    onTestFinished(() => void writer.kill())
    await once(writer.stdout, 'data')
    let count = 1
    const writeMapped = async () => {
      writer.stdin.write(String((count += 1) % 10))
      await once(writer.stdout, 'data')
    }
    Object.assign(site, { hostFreeBytes, whileReading: isBusy ? writeMapped : undefined })
    expect(await backUpFirst()).toEqual(expected)
  },
)

it('a moved volume stays unreliable until it has a consistent backup, which is tried at once', async () => {
  write('file')
  Object.assign(site, { hostFreeBytes: 0, whileReading: () => write('file') })
  await backUpFirst()
  for (let count = 0; count < 2; count += 1) await site.backUp()
  const moved = buildClaim('data', {}, 'moved')
  site.setClaim({ ...moved, volume: { ...moved.volume, restore: 'complete' } })
  const { claims } = volumesOf(
    fixture.coordinator.context.state,
    fixture.coordinator.context.state.clusters.get('home'),
  )
  ;(claims as Map<string, unknown>).set('shop/data', site.claims.get('shop/data'))
  expect([(await volume()).state, await findings()]).toEqual([
    'unreliable',
    ['asks finding.volume-unreliable'],
  ])
  site.hostFreeBytes = undefined
  await runUntil(async () => (await volume()).state === 'saved')
  expect((await volume()).backups[0]).toMatchObject({ mode: 'pause', consistent: true })
})

it("a claim that becomes unreliable while another's alert is open gets an alert of its own", async () => {
  const { context, clock } = fixture.coordinator
  let alerts: readonly TrackedAlert[] = []
  const sendAlerts = async () => {
    clock.advance(2000)
    const now = clock.now()
    const summaries = buildSummaries(
      await overviewFeedOf(context).current(),
      { clock: utcTimeFormatter(now) },
      now,
    )
    const causes = summaries.filter(({ sentence }) => sentence.includes('may not restore'))
    alerts = updateAlerts(alerts, causes, { now, newId: () => '' }).map((one) => ({ ...one, isTold: true }))
    return alerts.map(({ cause, goneAt }) => [/shop\/\w+/.exec(cause.sentence)?.[0], goneAt === null])
  }
  write('file')
  Object.assign(site, { hostFreeBytes: 0, whileReading: () => write('file') })
  await backUpFirst()
  expect(await sendAlerts()).toEqual([['shop/data', true]])
  site.setClaim(buildClaim('more'))
  write('../more/file')
  site.whileReading = () => write('../more/file')
  await api('POST /api/v1/clusters/home/volumes/backup', { claims: ['shop/more'] })
  await runUntil(async () => (await findings()).filter((one) => one.includes('unreliable')).length === 2)
  expect(await sendAlerts()).toEqual([
    ['shop/data', true],
    ['shop/more', true],
  ])
  const overview = await overviewFeedOf(context).current()
  const conditions = [{ type: 'BackupRestorable', status: 'Unknown', hosts: [] } as Condition]
  const unseen = { ...overview, clusters: overview.clusters.map((one) => ({ ...one, conditions })) }
  expect(unprovenAlertCauses(context.state, alerts, unseen)).toHaveLength(2)
  await site.backUp()
  expect(await sendAlerts()).toEqual([
    ['shop/data', false],
    ['shop/more', true],
  ])
})

it('inconsistent backups are retried and then alert, and a restore takes the consistent one', async () => {
  write('file')
  await apply("volumeBackups: { schedule: '0 0 1 1 *', keep: 1 }")
  await runUntil(async () => (await volume()).state === 'saved')
  const { id } = (await site.backUp()).backups[0]
  Object.assign(site, { hostFreeBytes: 0, whileReading: () => write('file') })
  const { state, reason } = await site.backUp()
  expect([state, await findings()]).toEqual(['unreliable', ['note finding.volume-unreliable']])
  expect(reason).toContain("its host's disk has no room")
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
