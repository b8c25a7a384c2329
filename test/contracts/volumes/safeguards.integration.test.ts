import { hash } from 'node:crypto'
import { existsSync, globSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { basename } from 'node:path'
import type { Order } from '@drover/protocol'
import { expect, it } from 'vitest'
import { queueWork, volumeStatesOf } from '../../../packages/coordinator/src/backups/volumes/volume-state.ts'
import { callApi } from '../../kit/coordinator/call-api.ts'
import { runStateOf, SMALL_SPEC } from '../../kit/coordinator/drive.ts'
import { sealForRestic } from '../../kit/coordinator/fake-restic.ts'
import { restartCoordinatorWith } from '../../kit/coordinator/restore-backup.ts'
import { disconnectHost } from '../../kit/coordinator/scripted-host.ts'
import { planFindingsOf } from '../../kit/coordinator/use-backups.ts'
import { ticketFor } from '../../kit/coordinator/volume-host.ts'
import { buildClaim, useVolumeSite } from '../../kit/coordinator/volume-site.ts'
import { STORAGE } from '../step/volume-cases.ts'

const site = useVolumeSite()
const { fixture, api, apply, backUp, runUntil, volume, findings } = site
const DAY_MS = 86_400_000

const volumes = () => [...volumeStatesOf(fixture.coordinator.context.state).values()][0]
const untilState = (state: string, name = 'data') =>
  runUntil(async () => (await volume(name)).state === state)
const untilIdle = async () => {
  await site.awaitCopies()
  await runUntil(() => volumes().work === null && volumes().checked?.additions === volumes().additions)
}
const sizes = async () => (await volume()).backups.map(({ bytes }) => bytes)

it('a volume that has shrunk alerts, and keeps its full backup until an admin accepts that', async () => {
  const file = `${site.roots['node-2']}${STORAGE}/data/photos`
  writeFileSync(file, Buffer.alloc(5000))
  await apply('volumeBackups: { keep: 1, keepDaily: 0 }')
  await untilState('saved')
  const [full] = (await volume()).backups
  writeFileSync(file, '')
  await site.nextBackup()
  await site.nextBackup()
  await site.restart(restartCoordinatorWith)
  await runUntil(async () => (await sizes()).length === 2)
  expect(await volume()).toMatchObject({
    state: 'shrunk',
    reason: `it is empty, and had 5 kB in backup ${full.id}`,
  })
  expect([await sizes(), await findings()]).toEqual([[0, 5000], ['asks finding.volume-shrunk']])
  const plan = await api('POST /api/v1/clusters/home/volumes/restore', { claims: ['shop/data'] })
  expect(planFindingsOf(plan).slice(0, 2)).toMatchObject([
    { args: { backup: full.id } },
    { code: 'finding.volume-restore-last-full' },
  ])
  fixture.admin = await fixture.coordinator.token('admin')
  await fixture.approve(plan)
  await runUntil(() => runStateOf(fixture.coordinator) === 'done')
  const token = await fixture.coordinator.token('operator')
  const accept = 'POST /api/v1/clusters/home/volumes/shop/data/accept'
  expect((await callApi(fixture.coordinator, accept, { token })).status).toBe(403)
  expect((await site.drover('volume accept home shop/data')).out).toContain(
    'accepted that shop/data has 0 kB',
  )
  await site.restart(restartCoordinatorWith)
  await runUntil(async () => (await sizes()).length === 1)
  expect([await sizes(), (await volume()).state, await findings()]).toEqual([[0], 'saved', []])
  expect((await site.drover('volume accept home shop/data')).out).toContain('nothing was changed')
})

it('a requested backup shows that it waits for a prune', async () => {
  await apply('volumeBackups: true')
  await untilState('saved')
  await untilIdle()
  void queueWork(volumes(), 'prune', () => new Promise(() => undefined))
  await api('POST /api/v1/clusters/home/volumes/backup', {})
  expect((await volume()).progress).toBe('queued until restic prune has ended on the coordinator')
})

it('a host that stores a copy can add no index, snapshot, key or record that is not authentic', async () => {
  await apply('volumeBackups: true')
  const put = async (order: Order, type: string, raw: Buffer) => {
    const file = `${type}/${hash('sha256', raw)}`
    const headers = {
      authorization: `Ticket ${ticketFor(fixture.coordinator, order)}`,
      'content-type': 'application/octet-stream',
    }
    const line = `PUT /backups/volumes/files/${encodeURIComponent(file)}` as const
    const { json } = await callApi(fixture.coordinator, line, { headers, raw })
    return `${(json.code as string | undefined) ?? 'ok'} ${existsSync(`${site.repository()}/${file}`) ? 'stored' : 'absent'}`
  }
  const results: string[] = []
  site.before = async (order) => {
    if (order.kind !== 'volume.copy' || results.length > 0) return
    for (const type of ['index', 'snapshots', 'keys', 'records'])
      results.push(await put(order, type, Buffer.alloc(100, type)))
    results.push(await put(order, 'index', sealForRestic({ packs: 'none' })))
    results.push(await put(order, 'index', sealForRestic({ packs: [{ id: 'a'.repeat(64), blobs: [] }] })))
    results.push(await put(order, 'index', sealForRestic({ packs: [] })))
  }
  await runUntil(() => results.length > 0)
  expect(results).toEqual([...Array<string>(5).fill('copy.damaged absent'), 'ok absent', 'ok stored'])
})

it('nothing is pruned while a host that may have lost files is unreachable, and the status names it', async () => {
  await apply('volumeBackups: { schedule: "0 0 1 1 *" }')
  await untilState('saved')
  await untilIdle()
  await site.restart(restartCoordinatorWith)
  await disconnectHost(fixture.coordinator, fixture.site.hosts[1])
  const { prunedAt } = volumes().repository
  fixture.coordinator.clock.advance(3 * DAY_MS)
  await runUntil(() => volumes().work === null && volumes().checked !== null)
  expect(await findings()).toContain('note finding.volume-prune-held')
  let rounds = 0
  await runUntil(() => (rounds += 1) > 20)
  expect(volumes().repository.prunedAt).toBe(prunedAt)
  await site.restart(restartCoordinatorWith)
  await runUntil(() => volumes().repository.prunedAt !== prunedAt)
})

it('a copy on a full disk keeps its old backup until the new one fits beside it', async () => {
  await apply('volumeBackups: { keep: 1, keepDaily: 0 }')
  await untilState('saved')
  await untilIdle()
  const copied = () =>
    globSync(`${site.roots['node-2']}/**/snapshots/*`).map((path) => basename(path).slice(0, 8))
  const before = copied()
  site.hostFreeBytes = 50_000_000
  await site.nextBackup()
  await runUntil(async () => (await volume()).backups.length === 1)
  fixture.coordinator.clock.advance(60_000)
  await runUntil(() => [...volumes().copies.values()].every(({ failure }) => failure?.failed > 1))
  expect(copied()).toEqual(before)
  // 100 MB must stay free in the end, which leaves room for the difference, and not for both backups.
  site.hostFreeBytes = 100_000_400
  fixture.coordinator.clock.advance(300_000)
  await site.awaitCopies()
  expect(copied()).toEqual([(await volume()).backups[0].id])
})

it("a backup whose snapshot no copy has isn't listed, and raises an alert until it is given up", async () => {
  await apply('volumeBackups: true')
  await untilState('saved')
  const { backups } = await backUp()
  await untilIdle()
  const roots = [site.repository(), ...Object.values(site.roots)]
  for (const path of globSync(roots.map((root) => `${root}/**/snapshots/${backups[1].id}*`))) rmSync(path)
  await site.restart(restartCoordinatorWith)
  await runUntil(() => volumes().incomplete.size > 0)
  expect((await volume()).backups).toEqual([backups[0]])
  expect(await findings()).toEqual(['asks finding.volume-backups-incomplete'])
  expect((await site.drover('volume accept home shop/data')).out).toContain('deleted 1 incomplete backup')
  expect(await findings()).toEqual([])
})

it('a folder outside of k3s is named until an admin approves it, and a plan says when its backups end', async () => {
  const local = { node: 'node-2', path: '/mnt/disk/photos' }
  site.setClaim(buildClaim('photos', { volume: { name: 'photos', local, restore: null } }))
  site.setClaim(buildClaim('nfs', { volume: { name: 'nfs', local: null, restore: null } }))
  site.setClaim(buildClaim('unused', { volume: null }))
  mkdirSync(site.roots['node-2'] + local.path, { recursive: true })
  await apply('volumeBackups: true')
  await untilState('saved')
  const named = async () => (await site.drover('status home')).out.match(/shop\/\w+(?= in home)/g)
  expect(new Set(await named())).toEqual(new Set(['shop/nfs', 'shop/photos', 'shop/unused']))
  const approved = 'volumeBackups: { folders: [/mnt/disk], exclude: [shop/nfs] }'
  expect(planFindingsOf(await fixture.forecast(SMALL_SPEC + approved))).toContainEqual(
    expect.objectContaining({ args: { changes: 'volumeBackups.folders' } }),
  )
  await apply(approved)
  await untilState('saved', 'photos')
  expect(await named()).toEqual(['shop/unused'])
  await fixture.approve(await api('POST /api/v1/clusters/home/volumes/restore', { claims: ['shop/photos'] }))
  await runUntil(() => runStateOf(fixture.coordinator) === 'done')
  expect(globSync(`${site.roots['node-2']}/mnt/disk/pvc-*_shop_photos`)).toHaveLength(1)
  const ending = async (settings: string) =>
    planFindingsOf(await fixture.forecast(SMALL_SPEC + settings)).flatMap(({ code, args }) =>
      code === 'finding.volume-backups-end' ? [args.claims] : [],
    )
  expect(await ending('')).toEqual(['shop/photos'])
  expect(await ending('volumeBackups: false')).toEqual(['shop/data, shop/photos'])
  await apply('volumeBackups: { exclude: [shop/nfs, shop/unused] }')
  expect(await findings()).toEqual(['asks finding.volumes-not-covered'])
})

it("a workload that its owner keeps running isn't stopped again until someone asks", async () => {
  const [server] = fixture.site.hosts
  server.script = ({ kind }) => (kind === 'workload.stop' ? { code: 'volume.owner' } : null)
  site.setClaim(buildClaim('logs'))
  await apply('volumeBackups: { claims: [{ name: data, mode: stop }] }')
  await untilState('failed')
  await untilState('saved', 'logs')
  expect(await findings()).toEqual(['asks finding.volume-backup-failed'])
  fixture.coordinator.clock.advance(DAY_MS)
  await runUntil(async () => (await volume('logs')).backups.length === 2)
  const stops = () => fixture.ledger().filter((line) => line.endsWith('workload.stop')).length
  expect(stops()).toBe(1)
  server.script = () => null
  expect([(await backUp()).state, stops()]).toEqual(['saved', 2])
})
