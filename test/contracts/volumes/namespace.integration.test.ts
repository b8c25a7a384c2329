// The servers' readings of snapshots are scripted.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { setTimeout as delay } from 'node:timers/promises'
import { CAPABILITY_FLOOR, DAY_MS, HOUR_MS, type StepParams } from '@drover/protocol'
import type { InspectionReport } from '@drover/protocol/inspections'
import type { NamespaceReport } from '@drover/protocol/volumes'
import { beforeEach, expect, it } from 'vitest'
import type { LocalArchive } from '../../../packages/coordinator/src/backups/archives/local-archives.ts'
import type { BackupLocation } from '../../../packages/coordinator/src/fleet/state/backup-location.ts'
import { runCliAgainst } from '../../kit/cli/connected-io.ts'
import { writeTestArchive } from '../../kit/coordinator/archives.ts'
import { callApi } from '../../kit/coordinator/call-api.ts'
import { runStateOf } from '../../kit/coordinator/drive.ts'
import { enableInspections } from '../../kit/coordinator/inspecting-host.ts'
import { buildClaim, useVolumeSite } from '../../kit/coordinator/volume-site.ts'

const site = useVolumeSite()
const { fixture } = site
const PATH = '/api/v1/clusters/home/namespaces/shop/restoration'
const claimIn = (name: string, live: 'missing' | 'same' | 'other' = 'missing') => ({
  name,
  live,
  getsWorkload: true,
  retainedVolume: null,
})
const REPORT: NamespaceReport = {
  groups: [
    { outcome: 'created', kind: 'Secret', count: 1, names: ['mail'] },
    { outcome: 'no-api', kind: 'middlewares.traefik.io', count: 1, names: ['auth'] },
  ],
  claims: [claimIn('data'), claimIn('cache')],
}
const COMPLETE: NamespaceReport = { groups: REPORT.groups.slice(0, 1), claims: [] }
const state = {
  live: null as InspectionReport<'namespace'>,
  reports: {} as Record<string, NamespaceReport>,
  unready: [] as string[] | Error,
  retainedBytes: 100 as number | Error,
}

const now = () => fixture.coordinator.clock.now()
const server = () => fixture.site.hosts[0]
const snapshotsRead = () =>
  server().ledger.flatMap(({ kind, params }) =>
    kind === 'namespace.read' ? (params as StepParams<'namespace.read'>).snapshot.name : [],
  )

const addBackups = async (hoursAgo: Readonly<Record<string, number>>): Promise<void> => {
  const { context, root } = fixture.coordinator
  const uid = context.state.clusters.get('home')?.uid ?? ''
  const copies = new Map<string, LocalArchive>()
  for (const [name, hours] of Object.entries(hoursAgo)) {
    const archive = await writeTestArchive(join(root, 'made'), context.keys, {
      uid,
      name,
      at: now() - hours * HOUR_MS,
    })
    copies.set(archive.manifest.id, archive)
  }
  const read: BackupLocation['read'] = ({ id }) => Readable.from([readFileSync(copies.get(id)?.path ?? '')])
  const target = { kind: 's3', name: 'far', copies, checkedAt: null, error: null, read }
  context.state.backupLocations.set('target/far', target as BackupLocation)
}

const drover = async (line: string, onSleep = () => delay(20)) => {
  const { coordinator } = fixture
  let isOver = false
  const target = { coordinator, token: await coordinator.token('admin'), onSleep }
  const command = runCliAgainst(target, line.split(' ')).finally(() => (isOver = true))
  await site.runUntil(() => isOver)
  const { code, out, err } = await command
  return { code, screen: `${out}${err}`.replaceAll(/\s+/g, ' ') }
}

beforeEach(async () => {
  await site.apply('volumeBackups: { claims: [{ name: data, mode: dump, dump: dump, restore: load }] }')
  await site.runUntil(async () => (await site.volume()).state === 'saved')
  await addBackups({ newest: 1, middle: 7, oldest: 13 })
  Object.assign(state, {
    live: null,
    reports: { middle: REPORT, oldest: REPORT },
    unready: [],
    retainedBytes: 100,
  })
  enableInspections(fixture.coordinator, server().id, (topic) => {
    if (topic === 'claims') return { claims: [...site.claims.values()], hasMore: false, hasStopped: false }
    if (topic === 'claim-pods') return { groups: [] }
    if (topic === 'unready-workloads')
      return state.unready instanceof Error ? state.unready : { names: state.unready }
    if (topic === 'volume-folders') return { missing: state.retainedBytes === 0 ? [0] : [] }
    if (topic === 'volume-size')
      return state.retainedBytes instanceof Error ? state.retainedBytes : { bytes: state.retainedBytes }
    return topic === 'namespace' ? state.live : new Error('not simulated')
  })
  server().result = ({ kind, params }) => {
    if (kind === 'namespace.read')
      return { report: state.reports[(params as StepParams<'namespace.read'>).snapshot.name] ?? null }
    const restored = { kinds: { Secret: 1 }, differences: ['Job pay is suspended'] }
    return kind === 'namespace.restore' && params.pass === 'final' ? { restored } : undefined
  }
})

it('restores from the newest snapshot that has the namespace, with the workloads after the data', async () => {
  site.claims.clear()
  const steps = new Map<string, string>()
  site.before = ({ id, kind, params }) =>
    /\.(?:restore|load|bind|take)/.test(kind) &&
    steps.set(id, `${kind} ${(params as { pass?: string }).pass ?? ''}`.trim())
  const { code, screen } = await drover('restore home -n shop --yes --start-empty --wait')
  expect(code).toBe(3)
  expect(screen).toMatch(/doesn't bring everything back.*middlewares\.traefik\.io auth.*install it first/)
  expect(snapshotsRead()).toEqual(['newest', 'middle'])
  expect([...steps.values()].join(', ')).toBe(
    'namespace.restore first, volume.restore, volume.load, volume.bind, namespace.restore final, snapshot.take',
  )
  expect(server().ledger.findLast(({ kind }) => kind === 'namespace.restore')?.params).toMatchObject({
    restored: ['data'],
    dumps: ['data'],
  })
  for (const text of [
    'of 7 h ago',
    'creates Secret mail',
    'middlewares.traefik.io auth',
    'shop/cache has no backup',
    'Restored for shop: Secret (1). This differs from the snapshot: Job pay is suspended',
  ])
    expect(screen).toContain(text)
})

it('can be typed again after its run has stopped between the passes', async () => {
  site.claims.clear()
  state.reports['newest'] = { ...COMPLETE, claims: [claimIn('data')] }
  server().script = ({ kind }) =>
    kind === 'volume.load' ? { code: 'copy.space', message: 'the disk is full' } : null
  expect((await drover('restore home -n shop --yes --wait')).code).toBe(3)
  server().script = () => null
  expect(await drover('restore home -n shop --yes --wait')).toMatchObject({ code: 0 })
  const passes = server().ledger.flatMap(({ kind, params }) =>
    kind === 'namespace.restore' ? (params as StepParams<'namespace.restore'>).pass : [],
  )
  expect(passes).toEqual(['first', 'first', 'final'])
})

it.each([
  [{}, 100, 'shop/data gets its retained volume'],
  [{ folder: null }, 0, 'shop/data gets its retained volume'],
  [{ name: 'moved-since', createdAt: 2 ** 50 }, 100, 'shop/data gets its retained volume moved-since'],
  [{ name: 'older' }, 100, 'because the backup is of its later volume'],
  [{ folder: { node: 'gone', path: '/a' } }, 100, 'because its host has left the cluster'],
  [{}, 0, 'because it has only 0'],
  [{}, new Error("its folder doesn't exist"), "because it can't be examined"],
])('with the retained volume %j of %s bytes, the plan says "%s"', async (fields, bytes, text) => {
  const name = site.claims.values().next().value.volume.name
  site.claims.clear()
  const retainedVolume = { name, createdAt: 0, folder: { node: 'node-1', path: '/a' }, ...fields }
  Object.assign(state, {
    retainedBytes: bytes,
    reports: { newest: { ...COMPLETE, claims: [{ ...claimIn('data'), retainedVolume }] } },
  })
  const { screen } = await drover('restore home -n shop')
  expect(screen).toContain(text)
  expect(screen.includes('restores the data of shop/data')).toBe(text.startsWith('because'))
})

it('a claim without a backup gets its retained volume, or starts empty if that has no folder', async () => {
  const retainedVolume = { name: 'kept', createdAt: 0, folder: { node: 'node-1', path: '/a' } }
  state.reports['newest'] = { ...COMPLETE, claims: [{ ...claimIn('cache'), retainedVolume }] }
  expect((await drover('restore home -n shop')).screen).toContain('reuses the retained data of shop/cache')
  state.retainedBytes = 0
  expect((await drover('restore home -n shop --yes')).screen).toContain('shop/cache would start with no data')
  await drover('restore home -n shop --yes --start-empty --wait')
  expect(server().ledger.findLast(({ kind }) => kind === 'namespace.restore')?.params).toMatchObject({
    emptied: ['cache'],
  })
})

it('names the rights that it grants and the work that it holds, and the printed command starts a task', async () => {
  const task = { kind: 'Restore', count: 1, names: ['old'] }
  const groups = [
    { outcome: 'outside', kind: 'ClusterRole', count: 1, names: ['shop'], notes: { shop: 'allows * on *' } },
    { outcome: 'suspended', kind: 'Job', count: 1, names: ['pay'] },
    { outcome: 'task', ...task },
  ] as const
  state.reports['newest'] = { groups: [...groups], claims: [] }
  const { screen } = await drover('restore home -n shop')
  expect(screen).toMatch(
    /creates ClusterRole shop outside.*which allows \* on \*.*kubectl -n shop patch job pay/,
  )
  const [, command = ''] = /to run it again: drover (.*? --start \S+)/.exec(screen) ?? []
  expect((await drover(command)).screen).toContain("Restore/old isn't among the one-time tasks")
  state.reports['newest'] = {
    groups: [{ outcome: 'created', ...task }],
    started: ['Restore/old'],
    claims: [],
  }
  expect((await drover(command)).screen).toContain('runs Restore/old again')
  expect(server().ledger.at(-1)?.params).toMatchObject({ start: ['Restore/old'] })
})

it("approves no plan of another person's restore, which has taken the place of its own", async () => {
  state.reports = { newest: COMPLETE, oldest: COMPLETE }
  const token = await fixture.coordinator.token('admin')
  let second: Promise<unknown> | undefined
  const { code, screen } = await drover('restore home -n shop --snapshot oldest --yes --wait', async () => {
    await (second ??= callApi(fixture.coordinator, `POST ${PATH}`, { token, body: {} }))
    await delay(20)
  })
  expect(screen).toContain('has since begun to plan a restore of shop')
  expect([code, screen.includes('Approved')]).toEqual([1, false])
})

it('--yes alone starts no claim empty, and the printed command does', async () => {
  state.reports['newest'] = { ...COMPLETE, claims: [claimIn('cache')] }
  const { code, screen } = await drover('restore home -n shop --yes --wait')
  expect([code, screen.includes('Approved')]).toEqual([3, false])
  const [, command = ''] = /To accept that: drover (approve .* --wait)/.exec(screen) ?? []
  expect((await drover(command)).code).toBe(0)
  expect(fixture.ledger()).toContain('node-1 namespace.restore')
})

it("exits with 3 if all that is missing can't be created", async () => {
  state.reports['newest'] = { groups: REPORT.groups.slice(1), claims: [] }
  const { code, screen } = await drover('restore home -n shop --yes --wait')
  expect([code, screen.includes('Approved')]).toEqual([3, false])
})

it.each([
  [['Deployment shop/web'], 1, "after 10 min Deployment shop/web doesn't run"],
  [new Error('the API is down'), 1, 'after 10 min no server reports the workloads'],
  [['Deployment other/web'], 0, 'Done'],
])('without claims, and with the unready workloads %s, exits with %i', async (unready, code, text) => {
  Object.assign(state, { reports: { newest: COMPLETE }, unready })
  const result = await drover('restore home -n shop --yes --wait', async () => {
    if (runStateOf(fixture.coordinator) === 'done' && fixture.ledger().includes('node-1 namespace.restore'))
      fixture.coordinator.clock.advance(20_000)
    await delay(20)
  })
  expect(result).toMatchObject({ code, screen: expect.stringContaining(text) as string })
})

it('goes back before a namespace that was created again, unless --latest is given or that was long ago', async () => {
  state.reports['newest'] = { ...REPORT, claims: [claimIn('data', 'same')] }
  state.reports['middle'] = { ...REPORT, claims: [claimIn('data', 'other')] }
  state.live = { createdAt: now() - 2 * HOUR_MS, isTerminating: false }
  site.setClaim(buildClaim('data', {}, '2'))
  const { screen } = await drover('restore home -n shop')
  expect(screen).toContain('shop was created again 2 h ago')
  expect(screen).toContain("shop/data was created again, and gets the earlier claim's data")
  expect((await drover('restore home -n shop --latest')).screen).toContain('leaves the data of shop/data')
  await drover('restore home -n shop --snapshot oldest')
  state.live.createdAt -= 7 * DAY_MS
  await drover('restore home -n shop')
  expect(snapshotsRead()).toEqual(['middle', 'newest', 'oldest', 'newest'])
})

it('starts no run if nothing is missing, and leaves the data of a claim that exists', async () => {
  state.reports['newest'] = { groups: [], claims: [claimIn('data', 'same')] }
  const { code, screen } = await drover('restore home -n shop --yes --wait')
  expect(screen).toContain('leaves the data of shop/data as it is')
  expect([code, screen.includes('Approved')]).toEqual([0, false])
})

it("fails for a snapshot that can't be read, instead of taking an older one", async () => {
  server().script = ({ kind }) =>
    kind === 'namespace.read' ? { code: 'drill.host', message: 'no memory' } : null
  expect(await drover('restore home -n shop --yes')).toMatchObject({
    code: 1,
    screen: expect.stringContaining("snapshot newest can't be read (node-1: no memory)") as string,
  })
})

it('refuses an operator, a system namespace, an unknown snapshot or namespace, and old Drover agents', async () => {
  const token = await fixture.coordinator.token('operator')
  expect((await callApi(fixture.coordinator, `POST ${PATH}`, { token, body: {} })).status).toBe(403)
  expect((await drover('restore home -n kube-system')).screen).toContain(
    'only be restored with the whole cluster',
  )
  expect((await drover('restore home -n shop --snapshot other')).screen).toContain(
    'no backup of a snapshot other',
  )
  state.reports = {}
  expect((await drover('restore home -n shop')).screen).toContain('no backup of home has a namespace shop')
  for (const capability of [CAPABILITY_FLOOR, CAPABILITY_FLOOR - 1]) {
    site.setCapability('node-1', capability)
    expect((await drover('restore home -n shop')).screen).toContain('drover upgrade agents')
  }
})
