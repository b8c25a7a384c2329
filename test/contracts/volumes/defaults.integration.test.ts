import { appendFileSync, existsSync, rmSync, writeFileSync } from 'node:fs'
import type { Message } from '@drover/protocol'
import { expect, it } from 'vitest'
import { volumesOf, volumeStatesOf } from '../../../packages/coordinator/src/backups/volumes/volume-state.ts'
import { startWork } from '../../../packages/coordinator/src/core/volumes/work-age.ts'
import { readClusters } from '../../../packages/coordinator/src/store/clusters.ts'
import { SMALL_SPEC } from '../../kit/coordinator/drive.ts'
import { planFindingsOf } from '../../kit/coordinator/use-backups.ts'
import { buildClaim, useVolumeSite } from '../../kit/coordinator/volume-site.ts'
import { STORAGE } from '../step/volume-cases.ts'

const site = useVolumeSite()
const { fixture, api, apply, runUntil, volume, findings, leaveRoom } = site

const context = () => fixture.coordinator.context
const volumes = () => [...volumeStatesOf(context().state).values()][0]
const fileIn = (claim: string, name: string) => `${site.roots['node-2']}${STORAGE}/${claim}/${name}`
const untilState = (state: string, name = 'data') =>
  runUntil(async () => (await volume(name)).state === state)
const steps = (kind: string) => fixture.ledger().filter((line) => line.endsWith(kind)).length

it('a cluster without claims needs no restic, and has no finding about volumes', async () => {
  site.claims.clear()
  rmSync(context().dataDir.artifacts, { recursive: true })
  await apply('')
  await runUntil(() => volumes()?.read?.error === null)
  await site.awaitIdle()
  expect([await findings(), volumes().repository, existsSync(context().dataDir.artifacts)]).toEqual([
    [],
    null,
    false,
  ])
})

it('without restic, the plan of an air-gapped cluster has the command that imports it, unless nothing needs it', async () => {
  const notesFor = async (settings: string) =>
    planFindingsOf(await fixture.forecast(`${SMALL_SPEC}${settings}`))
      .filter(({ code }) => code === 'finding.restic-missing')
      .map(({ args }) => args.commands)
  const note = expect.stringContaining(
    'drover artifacts import restic_0.18.1_linux_amd64.bz2 --kind restic --arch amd64',
  ) as string
  fixture.admin = await fixture.coordinator.token('admin')
  expect(await notesFor('')).toEqual([])
  rmSync(context().dataDir.artifacts, { recursive: true })
  expect([await notesFor(''), await notesFor('volumeBackups: false')]).toEqual([[note], []])
  await apply('volumeBackups: false')
  await site.awaitIdle()
  expect([await notesFor(''), await notesFor('volumeBackups: { exclude: [shop] }')]).toEqual([[note], []])
})

it("a claim that can't be backed up is a fault, until the printed entry excludes it", async () => {
  site.setClaim(buildClaim('block', { volume: { name: 'block', local: null, restore: null } }))
  await apply('')
  await untilState('saved')
  expect(await findings()).toEqual(['asks finding.volumes-not-covered'])
  const { out } = await site.drover('status home')
  const [, entry] = /volumeBackups\.exclude in the spec: `(.*?)`/.exec(out.replaceAll(/\s+/g, ' '))
  await apply(`volumeBackups: { exclude: [${entry}] }`)
  expect([(await volume('block')).state, await findings()]).toEqual(['excluded', []])
})

it("a volume that doesn't fit is named before it is stopped or copied, and the other claims are backed up", async () => {
  site.setClaim(buildClaim('a-large'))
  writeFileSync(fileIn('a-large', 'video'), Buffer.alloc(3_000_000, 1))
  leaveRoom(1_000_000)
  await apply('volumeBackups: { claims: [{ name: a-large, mode: stop }] }')
  await untilState('saved')
  expect((await volume('a-large')).reason).toMatch(
    /^it needs 3.0 MB, and the coordinator's disk has room for 1.0 MB\. Free .* add shop\/a-large to volumeBackups.exclude$/,
  )
  expect([steps('workload.stop'), steps('volume.backup')]).toEqual([0, 1])
  expect(await findings()).toContain('asks finding.volume-backup-failed')
  leaveRoom(5_000_000)
  fixture.coordinator.clock.advance(60_000)
  await untilState('saved', 'a-large')
})

it('a backup of unknown size is ended when it has used its room, and its uploads are pruned', async () => {
  await apply(
    'volumeBackups: { schedule: "0 0 1 1 *", claims: [{ name: data, mode: dump, dump: a, restore: b }] }',
  )
  await untilState('saved')
  await site.awaitIdle()
  const { prunedAt } = volumes().repository
  leaveRoom(200)
  expect((await site.backUp()).reason).toContain("it needs more room than the coordinator's disk has")
  await runUntil(() => volumes().repository.prunedAt > prunedAt)
  fixture.coordinator.clock.advance(7_200_000)
  await site.awaitIdle()
  expect(steps('volume.backup')).toBe(2)
})

it.each([
  ['PG_VERSION', 'PostgreSQL'],
  ['aria_log_control', 'MySQL or MariaDB'],
])(
  'a live copy with the file %s is reported, and the printed line makes it a dump',
  async (file, database) => {
    writeFileSync(fileIn('data', file), '17')
    site.hostFreeBytes = 0
    site.whileReading = () => appendFileSync(fileIn('data', file), '.')
    await apply('')
    await untilState('unreliable')
    expect(await volume()).toMatchObject({
      reason: expect.stringMatching(/^a live copy, because /) as string,
      backups: [{ liveDatabase: database }],
    })
    expect((await api('GET /metrics')).text).toMatch(/^drover_volume_backup_live_database\{.*\} 1$/m)
    const plan = await api('POST /api/v1/clusters/home/volumes/restore', { claims: ['shop/data'] })
    expect(planFindingsOf(plan).map(({ code }) => code)).toContain('finding.volume-restore-database')
    const line = /`(volumeBackups: \{ claims.*)`/.exec((await site.drover('status home')).out)[1]
    await apply(line)
    await runUntil(async () => (await volume()).backups[0].mode === 'dump')
    expect([(await volume()).reason, await findings()]).toEqual([null, []])
  },
)

it('a stored spec of an earlier release gets the defaults, and applying its text again changes nothing', async () => {
  await apply('')
  const { db, state } = context()
  const applied = state.clusters.get('home').spec
  const readAs = async (volumeBackups: unknown) => {
    const spec = JSON.stringify({ ...applied, volumeBackups })
    await db.updateTable('cluster').set({ spec, json_version: 2 }).execute()
    return (await readClusters(db))[0].spec
  }
  expect([await readAs(undefined), await readAs({})]).toEqual([applied, applied])
  expect((await readAs(false)).volumeBackups).toBe(false)
  expect((await readAs({ schedule: '0 3 * * *', csi: false })).volumeBackups).toEqual({
    schedule: '0 3 * * *',
    csi: false,
    excludeCaches: true,
    databases: { mode: 'pause' },
  })
})

it("a database's frequent backups aren't overdue while other clusters take every slot, but its regular ones are", async () => {
  writeFileSync(fileIn('data', 'PG_VERSION'), '17')
  await apply("volumeBackups: { schedule: '0 0 * * *', databases: { schedule: '*/15 * * * *' } }")
  await untilState('saved')
  await site.awaitIdle()
  const age = startWork(Infinity)
  for (const uid of ['a', 'b', 'c', 'd'])
    Object.assign(volumesOf(context().state, { uid }), { active: {}, watches: new Set([{ age }]) })
  const stateAfter = async (hours: number) => {
    fixture.coordinator.clock.advance(hours * 3_600_000)
    await site.awaitIdle()
    return (await volume()).state
  }
  expect([await stateAfter(1.5), await stateAfter(26), steps('volume.backup')]).toEqual([
    'saved',
    'failed',
    1,
  ])
})

it('a stored event whose code was deleted still has its text', async () => {
  const said = { code: 'finding.volumes-unprotected', args: { claims: 'shop/data' } } as unknown as Message
  await context().emitEvent({ at: context().now(), cluster: 'home', said })
  expect((await site.drover('get events')).out).toContain('no backup has the data of shop/data')
})
