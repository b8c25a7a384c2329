import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { formatMessage, type Order, orderSecretSealContext } from '@drover/protocol'
import type { ClusterDrills } from '@drover/protocol/backups'
import { fromBase64Url, fromUtf8, unsealSecret } from '@drover/protocol/node'
import { writeTestArchive } from '@drover/test/kit/coordinator/archives.ts'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { enrolThreeServersAndWorker, LARGE_SPEC } from '@drover/test/kit/coordinator/drive.ts'
import { processOrders, unstartedOrdersOf } from '@drover/test/kit/coordinator/scripted-host.ts'
import type { ScriptedHost } from '@drover/test/kit/coordinator/scripted-host-types.ts'
import { useBackups } from '@drover/test/kit/coordinator/use-backups.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { createTransferTicket } from '../../hosts/orders/secrets/transfer-ticket.ts'
import type { LocalArchive } from '../archives/local-archives.ts'
import type { BackupLocation } from '../../fleet/state/backup-location.ts'
import { openOrders } from '../../clusters/open-orders.ts'
import { applyChanges } from '../../fleet/state/apply-changes.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { readEvents } from '../../store/events.ts'
import { runTask } from '../../fleet/task-runner.ts'
import { DRILL_TASK } from './drill-task.ts'
import { drillFolderOf } from './run-drill.ts'
import { loadFleetState } from '../../app/startup/load-state.ts'
import { drillStateOf } from './drill-state.ts'
import { volumesOf } from '../volumes/volume-state.ts'

const HOUR_MS = 3_600_000
const PATH = '/api/v1/clusters/home/drills'
const DATA = Buffer.from('the plain snapshot')
const fixture = useSite(enrolThreeServersAndWorker)
const { api } = useBackups(fixture)
const test = { stop: new AbortController() }

const context = () => fixture.coordinator.context
const home = () => context().state.clusters.get('home') as ClusterRow
const status = async () => (await api(`GET ${PATH}`)).json as ClusterDrills
const tick = () => runTask(context(), DRILL_TASK, { signal: test.stop.signal })

const backUp = (uid = home().uid): Promise<LocalArchive> =>
  writeTestArchive(join(fixture.coordinator.root, 'made'), context().keys, {
    uid,
    data: DATA,
    at: fixture.coordinator.clock.now(),
  })

const addTarget = (name: string, archives: readonly LocalArchive[], more: Partial<BackupLocation> = {}) =>
  context().state.backupLocations.set(`target/${name}`, {
    kind: 's3',
    name,
    copies: new Map(archives.map((one) => [one.manifest.id, one])),
    checkedAt: null,
    error: null,
    read: ({ id }) =>
      Readable.from([readFileSync(archives.find((one) => one.manifest.id === id)?.path ?? '')]),
    ...more,
  } as BackupLocation)

const drillOrdersOf = (host: ScriptedHost): Order[] =>
  unstartedOrdersOf(fixture.coordinator, host).filter(({ kind }) => kind === 'backup.drill')

/** Lets the hosts work until the drill has ended. */
const finish = async (): Promise<ClusterDrills> => {
  await tick()
  await vi.waitFor(async () => {
    for (const host of fixture.site.hosts) await processOrders(fixture.coordinator, host, fixture.site.nodes)
    expect(drillStateOf(context().state).active.size).toBe(0)
  }, 20_000)
  return status()
}

const verify = async (body = {}): Promise<ClusterDrills> => {
  expect(await api(`POST ${PATH}`, body)).toMatchObject({ status: 202 })
  return finish()
}

const drillEvents = async (): Promise<string[]> =>
  (await readEvents(context().db, 0, 1000))
    .filter(({ said }) => said.code.startsWith('drill.'))
    .map(({ said }) => formatMessage(said))

const failDrillsWith = (code: 'drill.host' | 'drill.failed', message: string): void => {
  for (const host of fixture.site.hosts)
    host.script = ({ kind }) => (kind === 'backup.drill' ? { code, message } : null)
}

beforeEach(async () => {
  test.stop = new AbortController()
  await fixture.approve(await fixture.forecast(LARGE_SPEC))
  await fixture.until('done')
})
afterEach(async () => {
  test.stop.abort()
  const { active } = drillStateOf(context().state)
  await vi.waitUntil(() => [...active.values()].every(({ startedAt }) => startedAt === null), 20_000)
})

describe('restore drills', () => {
  it("a drill gives a follower the furthest copy's snapshot and token, and its result is stored", async () => {
    const archive = await backUp()
    addTarget('nas', [archive], { kind: 'folder' })
    addTarget('offsite', [archive])
    await api(`POST ${PATH}`, {})
    await tick()
    const host = await vi.waitUntil(
      () => fixture.site.hosts.find((one) => drillOrdersOf(one).length > 0),
      20_000,
    )
    const [order] = drillOrdersOf(host) as [Order]
    expect(host.name).not.toBe('node-1')
    expect(openOrders(context().state, 'home').map(({ kind }) => kind)).not.toContain('backup.drill')
    const sealed = fromBase64Url(order.sealed['backup-token']) as Uint8Array
    const token = await unsealSecret(
      sealed,
      orderSecretSealContext(order, 'backup-token'),
      host.keys.sealSecret,
    )
    expect(token.ok && fromUtf8(token.secret)).toBe('secret')
    const fetch = (name = archive.manifest.cluster?.snapshot.name ?? '') =>
      callApi(fixture.coordinator, `GET /snapshots/copies/home/${name}/drill`, {
        headers: { authorization: `Ticket ${createTransferTicket(context().keys.kek, order.id)}` },
      })
    expect([(await fetch()).text, (await fetch('another')).status]).toEqual([String(DATA), 401])

    const { last, lastProved } = await finish()
    expect(last).toMatchObject({ outcome: 'passed', location: 'offsite', host: host.name, objects: 250 })
    expect(lastProved).toEqual(last)
    expect([(await fetch()).status, readdirSync(drillFolderOf(context()))]).toEqual([401, []])
    expect(await drillEvents()).toEqual([expect.stringContaining('from offsite restored on node-')])
    const loaded = drillStateOf(await loadFleetState(context().db, 0, context().backups))
    expect(loaded.records.get(home().uid)).toEqual({ last, lastProved })
  })

  it("a drill that can't test the volume backups doesn't pass, and doesn't end the alert of a failed one", async () => {
    addTarget('offsite', [await backUp()])
    failDrillsWith('drill.failed', 'bad')
    await verify()
    for (const host of fixture.site.hosts) host.script = () => null
    const repository = { name: 'home-1', config: '', keys: {}, holders: [] }
    Object.assign(volumesOf(context().state, home()), { repository, isFetching: true })
    expect(await verify()).toMatchObject({
      last: {
        outcome: 'skipped',
        reason: expect.stringMatching(/^the snapshot restores, but .*fetched/) as string,
      },
      lastProved: null,
    })
    expect(drillStateOf(context().state).records.get(home().uid)?.unresolved).toMatchObject({ reason: 'bad' })
  })

  it('a drill that a restart interrupted follows the order that is still open', async () => {
    addTarget('offsite', [await backUp()])
    await api(`POST ${PATH}`, {})
    await tick()
    const host = await vi.waitUntil(
      () => fixture.site.hosts.find((one) => drillOrdersOf(one).length > 0),
      20_000,
    )
    const { active } = drillStateOf(context().state)
    test.stop.abort()
    await vi.waitUntil(() => active.size === 0, 20_000)

    test.stop = new AbortController()
    await api(`POST ${PATH}`, {})
    await tick()
    await vi.waitUntil(() => active.get(home().uid)?.order !== null, 20_000)
    expect((await finish()).last).toMatchObject({ outcome: 'passed', host: host.name })
    expect(host.ledger.filter(({ kind }) => kind === 'backup.drill')).toHaveLength(1)
  })

  it('a changed copy or manifest fails and names its location; the last proved restore stays', async () => {
    const archive = await backUp()
    const flipped = readFileSync(archive.path)
    flipped[700] ^= 1
    addTarget('flipped', [archive], { read: () => Readable.from([flipped]) })
    addTarget('edited', [{ ...archive, text: archive.text.replace('"objects":250', '"objects":1') }])
    addTarget('good', [archive])
    const { lastProved } = await verify({ from: 'good' })
    expect(await verify({ from: 'flipped' })).toMatchObject({
      last: { outcome: 'failed', host: null },
      lastProved,
    })
    await verify({ from: 'edited', backup: archive.manifest.id })
    expect((await drillEvents()).slice(1)).toEqual([
      expect.stringMatching(/failed .* from flipped: .*checksum/),
      expect.stringMatching(/failed .* from edited: .*changed after it was signed/),
    ])
    for (const body of [{ from: 'nowhere' }, { backup: 'nothing' }])
      expect((await api(`POST ${PATH}`, body)).json).toMatchObject({ code: 'copy.unknown' })
  })

  it('is skipped if no server has room, and fails on the first server that rejects the backup', async () => {
    addTarget('offsite', [await backUp()])
    failDrillsWith('drill.host', 'too little memory')
    const { last } = await verify()
    expect(last?.outcome).toBe('skipped')
    expect(last?.reason).toMatch(/^no server could run it \((?:node-\d: too little memory; ){2}node-1: too/)
    failDrillsWith('drill.failed', 'wrong token')
    expect(await verify()).toMatchObject({
      last: { outcome: 'failed', reason: 'wrong token' },
      lastProved: null,
    })
  })

  it('is due an hour after the first backup, soon after a failure, then weekly or as the spec says', async () => {
    const { clock } = fixture.coordinator
    const hoursUntilDue = async () => (((await status()).dueAt ?? Infinity) - clock.now()) / HOUR_MS
    expect(await hoursUntilDue()).toBe(Infinity)
    addTarget('offsite', [await backUp()])
    expect([await hoursUntilDue(), (await finish()).last]).toEqual([1, null])
    clock.advance(HOUR_MS)
    failDrillsWith('drill.failed', 'wrong token')
    await finish()
    expect(await hoursUntilDue()).toBe(6)
    addTarget('offsite', [await backUp()])
    expect(await hoursUntilDue()).toBe(1)
    clock.advance(HOUR_MS)
    for (const host of fixture.site.hosts) host.script = () => null
    await finish()
    expect(await hoursUntilDue()).toBe(168)
    for (const [value, hours] of [
      ['{ every: 12h }', 12],
      ['off', Infinity],
    ] as const) {
      fixture.admin = await fixture.coordinator.token('admin')
      await fixture.approve(await fixture.forecast(`${LARGE_SPEC}drills: ${value}\n`))
      expect(await hoursUntilDue()).toBe(hours)
    }
  })

  it("doesn't start during a run, and a stalled download holds up no other cluster's drill", async () => {
    const others = ['a', 'b', 'c'].map((name) => ({ ...home(), name, uid: `${name}.1` }))
    const stall: BackupLocation['read'] = (_backup, signal) => new Readable({ read: () => undefined, signal })
    addTarget('stalled', await Promise.all(others.map(({ uid }) => backUp(uid))), { read: stall })
    addTarget('offsite', [await backUp()])
    fixture.coordinator.clock.advance(HOUR_MS)
    const { state } = context()
    const run = state.runs.get('home') as NonNullable<ReturnType<typeof state.runs.get>>
    applyChanges(state, { runs: [{ ...run, state: { kind: 'running' } }], clusters: others.slice(0, 2) })
    expect((await api(`POST ${PATH}`, {})).json).toMatchObject({ code: 'resource.conflict' })
    await tick()
    expect([...drillStateOf(state).active.keys()]).toEqual(['a.1', 'b.1'])

    applyChanges(state, { runs: [run], clusters: others })
    await tick()
    expect([...drillStateOf(state).active.keys()]).toEqual(['a.1', 'b.1', home().uid])
    await vi.waitFor(async () => {
      for (const host of fixture.site.hosts)
        await processOrders(fixture.coordinator, host, fixture.site.nodes)
      expect((await status()).last?.outcome).toBe('passed')
    }, 20_000)

    test.stop.abort()
    await vi.waitUntil(() => drillStateOf(state).active.size === 0, 20_000)
    expect([...drillStateOf(state).records.keys()]).toEqual([home().uid])
    expect(existsSync(drillFolderOf(context())) && readdirSync(drillFolderOf(context()))).toEqual([])
  })
})
