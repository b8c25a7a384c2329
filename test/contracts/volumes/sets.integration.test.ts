import { writeFileSync } from 'node:fs'
import { beforeEach, expect, it } from 'vitest'
import { planFindingsOf } from '../../kit/coordinator/use-backups.ts'
import { buildClaim, useVolumeSite } from '../../kit/coordinator/volume-site.ts'
import { STORAGE } from '../step/volume-cases.ts'

const site = useVolumeSite()
const { fixture, api, apply, runUntil, volume } = site

const write = (path: string, text: string) => writeFileSync(`${site.roots['node-2']}${STORAGE}/${path}`, text)
const setWriters = (writers: string[], uid = '1') => {
  for (const name of ['data', 'wal']) site.setClaim(buildClaim(name, { writers }, uid))
}
const start = async (settings = '') => {
  await apply(settings)
  await runUntil(async () => (await site.list()).volumes.every(({ state }) => state === 'saved'))
}
const pass = async (minutes: number) => {
  fixture.coordinator.clock.advance(minutes * 60_000)
  await site.awaitIdle()
}
const historyOf = async (name: string) => (await volume(name)).backups.map(({ at, mode }) => `${mode} ${at}`)
const planRestore = async (body: object) => {
  const plan = await api('POST /api/v1/clusters/home/volumes/restore', body)
  const findings = planFindingsOf(plan)
  return {
    backups: findings.filter(({ code }) => code === 'finding.volume-restore').map(({ args }) => args.backup),
    codes: findings.map(({ code }) => code),
    text: plan.text,
  }
}

beforeEach(() => {
  setWriters(['pod-1'])
  write('data/PG_VERSION', '17')
  write('wal/log', 'one')
})

it("a pod's claims share their schedule, their pause and their retention, also while it has no pod", async () => {
  site.setClaim(buildClaim('files', { writers: ['pod-2'] }))
  await start('volumeBackups: { keep: 1, keepDaily: 0 }')
  await pass(61)
  const files = await historyOf('files')
  setWriters([])
  for (let count = 0; count < 5; count += 1) await pass(15)
  expect([await historyOf('wal'), await historyOf('files')]).toEqual([await historyOf('data'), files])
  expect((await volume('wal')).backups[0]).toMatchObject({
    mode: 'pause',
    consistent: true,
    together: ['shop/data', 'shop/wal'],
  })
})

it('a restore binds them in one step, and the plan for one of them names the command for both', async () => {
  await start()
  const data = (await volume()).backups[0].id
  const wal = (await volume('wal')).backups[0].id
  await site.backUp()
  const alone = await planRestore({ claims: ['shop/wal'], backup: wal })
  const command = /volume restore home shop\/wal shop\/data --backup \w+/.exec(alone.text)[0]
  const both = await planRestore({ claims: ['shop/wal', 'shop/data'], backup: command.slice(-8) })
  expect([both.backups, both.codes.includes('finding.volume-restore-split')]).toEqual([[data, wal], false])
  const bound: unknown[] = []
  site.before = ({ kind, params }) => kind === 'volume.bind' && bound.push(params)
  await site.drover(`${command} --yes`)
  await runUntil(() => bound.length > 0)
  expect(bound[0]).toMatchObject({ claim: { name: 'data' }, others: [{ claim: { name: 'wal' } }] })
})

it('if one claim has shrunk, all go back to the same set', async () => {
  write('wal/log', 'long'.repeat(100))
  await start()
  const first = [(await volume()).backups[0].id, (await volume('wal')).backups[0].id]
  write('wal/log', '-')
  await site.backUp()
  expect((await planRestore({ namespace: 'shop' })).backups).toEqual(first)
})

it.each(['000000010000000000000001', 'appendonly.aof'])(
  'the log %s may shrink, but not to nothing',
  async (log) => {
    write(`wal/${log}`, 'long'.repeat(10_000))
    await start()
    write(`wal/${log}`, 'long'.repeat(500))
    const { defaultBackup, backups } = await site.backUp()
    expect([(await volume('wal')).state, defaultBackup]).toEqual(['saved', backups[0].id])
    write(`wal/${log}`, '')
    expect([(await site.backUp()).defaultBackup, (await volume('wal')).state]).toEqual([
      defaultBackup,
      'shrunk',
    ])
  },
)

it('claims that were created again get the backups of the earlier ones for a week', async () => {
  await start()
  const first = [(await volume()).backups[0].id, (await volume('wal')).backups[0].id]
  setWriters(['pod-2'], '2')
  const newest = (await site.backUp()).backups[0].id
  const plan = await planRestore({ namespace: 'shop' })
  expect([plan.backups, (await volume()).defaultBackup]).toEqual([first, first[0]])
  expect(plan.text).toContain(`drover volume restore home shop/data --backup ${newest}`)
  await pass(8 * 24 * 60)
  fixture.admin = await fixture.coordinator.token('admin')
  const { defaultBackup, backups } = await volume()
  expect(defaultBackup).toBe(backups[0].id)
})

it.each([
  ['stop', ['stop', 'stop'], ['shop/data', 'shop/wal']],
  ['live', ['pause', 'live'], undefined],
])('with the mode %s for one claim, they have the modes %j', async (mode, modes, together) => {
  await start(`volumeBackups: { claims: [{ name: wal, mode: ${mode} }] }`)
  await site.awaitIdle()
  const backups = (await site.list()).volumes.flatMap((one) => one.backups)
  expect(backups.map((one) => [one.mode, one.together])).toEqual(modes.map((one) => [one, together]))
})

it("a claim that doesn't fit costs the other none of its backups", async () => {
  write('wal/log', 'x'.repeat(3_000_000))
  site.leaveRoom(1_000_000)
  await apply('')
  await runUntil(async () => (await volume()).state === 'saved')
  await pass(15)
  expect([(await historyOf('data')).length, (await volume('wal')).state]).toEqual([2, 'failed'])
})
