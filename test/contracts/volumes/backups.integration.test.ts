import { hash } from 'node:crypto'
import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import type { Order } from '@drover/protocol'
import type { Volume } from '@drover/protocol/volumes'
import { describe, expect, it, onTestFinished } from 'vitest'
import { callApi } from '../../kit/coordinator/call-api.ts'
import {
  copyDatabaseManually,
  restartAsTakeover,
  restartCoordinatorWith,
  restoreDatabaseBackup,
} from '../../kit/coordinator/restore-backup.ts'
import { ticketFor } from '../../kit/coordinator/volume-host.ts'
import { buildClaim, useVolumeSite } from '../../kit/coordinator/volume-site.ts'
import { drillVolumes } from '../../../packages/coordinator/src/backups/drills/drill-volumes.ts'

type Line = Parameters<typeof callApi>[1]

const site = useVolumeSite()
const { fixture, api, apply, backUp, runUntil, volume, findings } = site
const HOUR_MS = 3_600_000
const STOP = 'volumeBackups: { claims: [{ name: data, mode: stop }] }'

const untilState = (state: string) => runUntil(async () => (await volume()).state === state)
const steps = () => fixture.ledger().filter((line) => / (?:volume\.backup|workload\.)/.test(line))
const idsOf = (claim: Volume) => claim.backups.map(({ id }) => id)
const failBackups = (fails: boolean) => {
  fixture.site.hosts[1].script = ({ kind }) => (fails && kind === 'volume.backup' ? {} : null)
}
const copiedSnapshots = () =>
  readdirSync(`${site.roots['node-2']}/var/lib/drover/volume-backups`, { recursive: true })
    .flatMap((path) => /snapshots\/(\w{8})/.exec(path)?.[1] ?? [])
    .toSorted()

describe('scheduled backups', () => {
  it('save the selected local-path claims, and list the others with a reason', async () => {
    const nfs = { volume: { name: 'pvc-nfs', local: null, restore: null } }
    const others = [buildClaim('cache'), buildClaim('nfs', nfs), buildClaim('unused', { volume: null })]
    for (const claim of others) site.setClaim(claim)
    await apply('volumeBackups: { exclude: [{ labels: { app: cache } }] }')
    await untilState('saved')
    const states = (await site.list()).volumes.map(({ name, state }) => `${name} ${state}`)
    expect(states).toEqual([
      'shop/cache excluded',
      'shop/data saved',
      'shop/nfs not-covered',
      'shop/unused pending',
    ])
    expect(steps()).toEqual(['node-2 volume.backup'])
    expect((await site.drover('get volumes')).out).toMatch(/shop\/data +saved +node-2 +live +\d+ s ago/)
    const { text } = await api('GET /metrics')
    expect(text).toMatch(/^drover_volume\w+\{.*claim="[^"]*data".*\} 100$/m)
    const refused = await api('POST /api/v1/clusters/home/volumes/backup', { claims: ['shop/nfs'] })
    expect([refused.status, refused.text]).toEqual([
      409,
      expect.stringContaining("isn't a local-path volume"),
    ])
  })

  it('follow the schedule and the retention, and so do their copies', async () => {
    await apply('volumeBackups: { schedule: "0 * * * *", keep: 2, keepDaily: 0 }')
    await untilState('saved')
    const [first] = idsOf(await volume())
    fixture.coordinator.clock.advance(HOUR_MS)
    await runUntil(async () => (await volume()).backups.length === 2)
    await site.awaitCopies()
    expect(copiedSnapshots()).toContain(first)
    await site.nextBackup(HOUR_MS)
    await runUntil(async () => !idsOf(await volume()).includes(first))
    await site.awaitCopies()
    expect(copiedSnapshots()).toEqual(idsOf(await volume()).toSorted())
    expect(copiedSnapshots()).toHaveLength(2)
  })

  it("continue while a database restore isn't confirmed, and none expires", async () => {
    await apply('volumeBackups: { keep: 1, keepDaily: 0 }')
    await untilState('saved')
    await site.restart(restartAsTakeover)
    await site.awaitIdle()
    for (const _ of [1, 2]) await site.nextBackup(8 * 24 * HOUR_MS)
    await site.awaitIdle()
    expect((await volume()).backups).toHaveLength(3)
  })

  it('alert at the third failure, and keep the earlier backups', async () => {
    await apply('volumeBackups: true')
    const { backups } = await backUp()
    failBackups(true)
    expect(await backUp()).toMatchObject({ state: 'failed', reason: 'on node-2, it did not work', backups })
    expect(await findings()).toEqual(['note finding.volume-backup-failed'])
    await backUp()
    await backUp()
    expect(await findings()).toEqual(['asks finding.volume-backup-failed'])
    failBackups(false)
    fixture.coordinator.clock.advance(HOUR_MS)
    await untilState('saved')
    expect(await findings()).toEqual([])
  })

  it("forget a volume's failure as soon as a run has given its claim another", async () => {
    await apply('volumeBackups: true')
    failBackups(true)
    expect(await backUp()).toMatchObject({ state: 'failed', host: 'node-2' })
    const local = { node: 'node-1', path: '/var/lib/rancher/k3s/storage/new' }
    site.setClaim(buildClaim('data', { volume: { name: 'new', local, restore: null } }))
    await apply('volumeBackups: { keep: 3 }')
    expect(await volume()).toMatchObject({ state: 'pending', host: 'node-1' })
  })

  it('alert when one is overdue', async () => {
    await apply('volumeBackups: true')
    await backUp()
    fixture.coordinator.clock.advance(9 * HOUR_MS)
    expect(await volume()).toMatchObject({ state: 'failed', reason: 'its scheduled backup is overdue' })
    expect((await site.drover('get conditions home')).out).toMatch(/BackupRecent +False .*VolumeBackupFailed/)
    expect(await findings()).toEqual(['asks finding.volume-backup-failed'])
  })

  it("stop and alert at once when the coordinator's disk is nearly full", async () => {
    await apply(STOP)
    const { backups } = await backUp()
    const before = steps()
    Object.assign(fixture.coordinator.context, { freeBytes: async () => 1000 })
    expect(await backUp()).toMatchObject({
      reason: expect.stringContaining('must stay free') as string,
      backups,
    })
    expect(await findings()).toEqual(['asks finding.volume-backup-failed', 'asks finding.volume-disk'])
    const count = (all: string[]) => all.filter((line) => !line.endsWith('start')).length
    expect(count(steps())).toBe(count(before))
  })

  it.each([
    ['deleted', () => site.claims.clear()],
    ['created again', () => site.setClaim(buildClaim('data', {}, '2'))],
  ])('discard the backup of a claim that is %s meanwhile', async (_what, change) => {
    await apply('volumeBackups: true')
    const before = idsOf(await backUp())
    site.before = ({ kind }) => kind === 'volume.backup' && change()
    expect(idsOf(await backUp())).toEqual(before)
    expect(readdirSync(join(site.repository(), 'snapshots'))).toHaveLength(before.length)
  })

  it("don't let the backups of a new, empty claim displace those of the earlier one", async () => {
    await apply('volumeBackups: { keep: 1, keepDaily: 0 }')
    await untilState('saved')
    const [earlier] = idsOf(await volume())
    site.setClaim(buildClaim('data', {}, '2'))
    await site.nextBackup()
    await site.nextBackup()
    await runUntil(async () => (await volume()).backups.length < 3)
    expect((await volume()).backups).toMatchObject([
      { earlierClaim: false },
      { id: earlier, earlierClaim: true },
    ])
    expect(await findings()).toEqual(['note finding.volume-recreated'])
  })
})

it('a requested backup shows what it waits for', async () => {
  await apply('volumeBackups: true')
  await untilState('saved')
  await api('POST /api/v1/clusters/home/volumes/backup', {})
  await fixture.approve(await api('POST /api/v1/clusters/home/drain', { hosts: ['node-2'] }))
  expect((await volume()).progress).toBe("queued until the cluster's run has ended")
})

it("a drill that can't test the volumes is skipped", async () => {
  await apply('volumeBackups: true')
  await backUp()
  for (const host of fixture.site.hosts) host.script = ({ kind }) => (kind === 'volume.drill' ? {} : null)
  const { context } = fixture.coordinator
  const [cluster] = context.state.clusters.values()
  let verdict: unknown
  void drillVolumes({ context, cluster, signal: site.stop.signal }).then((made) => (verdict = made))
  await runUntil(() => verdict)
  expect(verdict).toEqual({
    outcome: 'skipped',
    reason: expect.stringContaining("shop/data wasn't tested") as string,
  })
})

describe('the mode stop', () => {
  it('starts the workload again after a failed backup', async () => {
    failBackups(true)
    await apply(STOP)
    await runUntil(() => steps().length === 3)
    expect(steps()).toEqual(['node-1 workload.stop', 'node-1 workload.start', 'node-2 volume.backup'])
  })

  it("alerts while the workload can't be started again, and still backs up other claims", async () => {
    const [server] = fixture.site.hosts
    server.script = ({ kind }) => (kind === 'workload.start' ? {} : null)
    site.hasStopped = true
    site.setClaim(buildClaim('logs'))
    await apply(STOP)
    await runUntil(async () => (await volume('logs')).state === 'saved')
    expect(await findings()).toEqual([
      'note finding.volume-workload-stopped',
      'note finding.volumes-not-backed-up',
    ])
    await runUntil(async () => {
      fixture.coordinator.clock.advance(500)
      return (await findings()).includes('asks finding.volume-workload-stopped')
    })
    expect(steps()).not.toContain('node-1 workload.stop')
    server.script = () => null
    await runUntil(async () => {
      fixture.coordinator.clock.advance(500)
      return (await findings()).length === 0
    })
  })

  it('fails if something starts the workload during the backup', async () => {
    site.setClaim(buildClaim('data', { pods: 1 }))
    await apply(STOP)
    expect(await backUp()).toMatchObject({
      reason: expect.stringContaining('something started') as string,
      backups: [],
    })
  })

  it('starts a workload that is still stopped after a takeover', async () => {
    await apply('volumeBackups: true')
    await backUp()
    site.hasStopped = true
    await site.restart(restartAsTakeover)
    await runUntil(() => steps().includes('node-1 workload.start'))
    expect(await volume()).toMatchObject({ state: 'saved' })
  })
})

describe('the repository', () => {
  const send = (line: Line, order: Order, raw = '') =>
    callApi(fixture.coordinator, line, {
      headers: {
        authorization: `Ticket ${ticketFor(fixture.coordinator, order)}`,
        'content-type': 'application/octet-stream',
      },
      ...(raw === '' ? {} : { raw }),
    })
  const pathOf = (type: string, content: string) =>
    `/backups/volumes/files/${type}%2F${hash('sha256', content)}`

  it('lets a host add files during its backup, but not change or delete one, or record a backup', async () => {
    await apply('volumeBackups: true')
    await backUp()
    const codes: unknown[] = []
    const orders: Order[] = []
    site.before = async (order) => {
      if (order.kind !== 'volume.backup') return
      orders.push(order)
      for (const [line, content] of [
        [`PUT ${pathOf('data', 'one')}`, 'one'],
        [`PUT ${pathOf('data', 'one')}`, 'two'],
        [`DELETE ${pathOf('data', 'one')}`],
        [`PUT ${pathOf('records', 'one')}`, 'one'],
        ['PUT /backups/volumes/files/config', 'one'],
        ['GET /backups/volumes/files/..%2F..%2Fdrover.db'],
      ] as [Line, string?][])
        codes.push((await send(line, order, content)).json.code)
      codes.push((await send(`GET ${pathOf('data', 'one')}`, order)).text)
    }
    await backUp()
    const refusals = ['copy.damaged', 'request.method', 'copy.ticket', 'copy.ticket', 'request.invalid']
    expect(codes).toEqual([undefined, ...refusals, 'one'])
    expect((await send(`GET ${pathOf('data', 'one')}`, orders[0])).json.code).toBe('copy.ticket')
  })

  it("comes back from a host's copy after the coordinator has lost it, without the deleted backups", async () => {
    site.setClaim(buildClaim('old'))
    await apply('volumeBackups: true')
    const { backups } = await backUp()
    await site.awaitCopies()
    site.claims.delete('shop/old')
    expect((await api('DELETE /api/v1/clusters/home/volumes/shop/old/backups')).json.deleted).toBeGreaterThan(
      0,
    )
    await site.awaitCopies()
    const folder = site.repository()
    await site.restart(() => restartCoordinatorWith(fixture, () => rmSync(folder, { recursive: true })))
    const early = await api('POST /api/v1/clusters/home/volumes/restore', {})
    expect(early.json.code).toBe('volume.busy')
    await site.awaitCopies()
    expect((await site.list()).volumes).toMatchObject([{ name: 'shop/data', state: 'saved', backups }])
  })

  it('is copied to a target, from which it comes back when all hosts have lost it too', async () => {
    const url = join(fixture.coordinator.root, '..', `${basename(fixture.coordinator.root)}-target`)
    mkdirSync(url)
    onTestFinished(() => rmSync(url, { recursive: true }))
    expect(await site.drover(`backup target add nas ${url}`)).toMatchObject({ code: 0 })
    await apply('volumeBackups: true')
    const { backups } = await backUp()
    await site.awaitCopies()
    const folders = [
      site.repository(),
      ...Object.values(site.roots).map((root) => `${root}/var/lib/drover/volume-backups`),
    ]
    await site.restart(() =>
      restartCoordinatorWith(fixture, () => folders.forEach((folder) => rmSync(folder, { recursive: true }))),
    )
    await site.awaitCopies()
    expect(await volume()).toMatchObject({ state: 'saved', backups })
  })

  it('gets a damaged record back from a copy', async () => {
    await apply('volumeBackups: true')
    const { backups } = await backUp()
    await site.awaitCopies()
    const records = join(site.repository(), 'records')
    for (const name of readdirSync(records)) writeFileSync(join(records, name), 'damaged')
    await site.restart(restartCoordinatorWith)
    await site.awaitCopies()
    expect((await volume()).backups).toEqual(backups)
  })

  it('keeps newer backups after a database restore, and deletes none until that is confirmed', async () => {
    await apply('volumeBackups: { keep: 1, keepDaily: 0 }')
    await untilState('saved')
    const older = await copyDatabaseManually(fixture)
    await apply('volumeBackups: { keep: 5, keepDaily: 0 }')
    const { backups } = await backUp()
    await site.restart(() => restoreDatabaseBackup(fixture, older))
    await site.awaitCopies()
    expect([backups.length, (await volume()).backups]).toEqual([2, backups])
    expect((await api('DELETE /api/v1/clusters/home/volumes/shop/data/backups')).status).toBe(409)
  })
})
