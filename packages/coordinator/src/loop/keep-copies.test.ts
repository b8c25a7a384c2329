import { createHash } from 'node:crypto'
import { Readable } from 'node:stream'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { type Order, RequestIdSchema, type Snapshot } from '@drover/protocol'
import { call, type TestAnswer } from '@drover/test/kit/coordinator/call.ts'
import { sealWhole } from '@drover/test/kit/coordinator/copy-order.ts'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { createMemoryCopies } from '@drover/test/kit/coordinator/memory-copies.ts'
import { cutHost, SNAPSHOT_BYTES } from '@drover/test/kit/coordinator/scripted-host.ts'
import {
  connectSite,
  driveUntil,
  enrolSite,
  runState,
  type Site,
  SMALL,
  step,
} from '@drover/test/kit/coordinator/drive.ts'
import { copySealer } from '@drover/protocol/node'
import { commit } from '../commit.ts'
import { copyKeyOf } from '../copies/copy-keys.ts'
import { deleteQueuedCopies } from '../copies/delete-copies.ts'
import { pruneCopies } from '../copies/prune-copies.ts'
import { takeCopy } from '../copies/take-copy.ts'
import { readEvents } from '../store/events.ts'
import type { RequestRow } from '../store/requests.ts'

const world = {} as { coordinator: TestCoordinator; site: Site; admin: string; brings: boolean }

const post = (path: string, body: unknown = {}): Promise<TestAnswer> =>
  call(world.coordinator, `POST /api/v1/${path}`, { token: world.admin, body })
const approve = ({ json }: TestAnswer): Promise<TestAnswer> =>
  post(`forecasts/${String(json['id'])}/approve`, { hash: json['hash'] })
const listed = async (): Promise<{ name: string; host: string | null; copied: number | null }[]> =>
  JSON.parse((await call(world.coordinator, 'GET /api/v1/snapshots', { token: world.admin })).text) as {
    name: string
    host: string | null
    copied: number | null
  }[]
const copyOrders = (): Order[] => world.site.hosts[0].ledger.filter(({ kind }) => kind === 'snapshot.copy')
const snapshotIn = ({ params }: Order): Snapshot => (params as { snapshot: Snapshot }).snapshot
/** Stores an operator's request for the snapshot with this name. */
const ask = async (name: string): Promise<void> => {
  const { context } = world.coordinator
  const id = RequestIdSchema.parse(name.replace('manual-', 'req-'))
  const asked = {
    id,
    kind: 'snapshot' as const,
    cluster: 'home',
    params: { failed: [] },
    askedBy: 'me',
    askedAt: 1,
  }
  const row: RequestRow = { ...asked, state: 'done', message: null, answer: null }
  await context.turn(() => commit(context, { requests: [row] }))
}
/** Sets the server's snapshots, oldest first. */
const hold = (...names: readonly string[]): void => {
  const [server] = world.site.hosts
  server.facts = {
    ...server.facts,
    snapshots: Object.fromEntries(names.map((name) => [name, { cluster: 'home', incarnation: 1 }])),
  }
}

/** Simulates a host executing an upload order: appends all bytes and finalizes the backup. */
const bring = async (snapshot: Snapshot): Promise<void> => {
  const { context } = world.coordinator
  const sealer = copySealer(snapshot, copyKeyOf(context.keys.kek, snapshot))
  await context.copies.append(snapshot, 0, Readable.from([sealWhole(sealer, SNAPSHOT_BYTES)]))
  await takeCopy(context, snapshot, world.site.hosts[0].id)
}

/** Advances time, and completes the ordered uploads if `fixture.brings` is set. */
const pass = async (seconds: number): Promise<void> => {
  for (let second = 0; second < seconds; second += 1) {
    const before = copyOrders().length
    await step(world.coordinator, world.site)
    for (const order of copyOrders().slice(before)) if (world.brings) await bring(snapshotIn(order))
  }
}

beforeEach(async () => {
  world.brings = true
  // The in-memory store shows that backups only go through the store interface, never straight to a folder.
  world.coordinator = await startTestCoordinator({ copies: () => createMemoryCopies() })
  world.site = await enrolSite(world.coordinator)
  world.admin = await world.coordinator.token('admin')
  await approve(await post('clusters/home/forecast', { spec: SMALL }))
  await driveUntil(world.coordinator, world.site, { until: () => runState(world.coordinator) === 'done' })
})
afterEach(() => world.coordinator.remove())

describe('snapshot backups', () => {
  it('uploads snapshots automatically, newest first and one at a time', async () => {
    hold('snapshot-20260101t0000z', 'snapshot-20260102t0000z')
    await pass(8)
    expect(copyOrders().map((order) => snapshotIn(order).name)).toEqual([
      'snapshot-20260102t0000z',
      'snapshot-20260101t0000z',
    ])
    expect((await listed()).map(({ host, copied }) => [host, copied === null])).toEqual([
      ['node-1', false],
      ['node-1', false],
    ])
  })

  it('ignores snapshots reported by an agent node, which gets no upload order or key', async () => {
    hold('snapshot-20260101t0000z')
    await pass(4)
    const [, agent] = world.site.hosts
    const fakes = Array.from({ length: 9 }, (_, at) => `snapshot-2027010${String(at)}t0000z`)
    agent.facts = {
      ...agent.facts,
      snapshots: Object.fromEntries(fakes.map((name) => [name, { cluster: 'home', incarnation: 1 }])),
    }
    await pass(4)
    expect(agent.ledger.filter(({ kind }) => kind === 'snapshot.copy')).toEqual([])
    expect([...world.coordinator.context.world.copies.values()].map(({ snapshot }) => snapshot.name)).toEqual(
      ['snapshot-20260101t0000z'],
    )
  })

  it("uploads appear in no plan and don't block a run", async () => {
    world.brings = false
    hold('manual-aaaaaaaaaaaaaaaa')
    world.site.hosts[0].script = (order) =>
      order.kind === 'snapshot.copy' ? { code: 'copy.unreached', message: 'no way' } : null
    await pass(2)
    const forecast = await post('clusters/home/forecast', {
      spec: SMALL.replace('snapshots: false', 'snapshots: { schedule: "0 * * * *", keep: 2 }'),
    })
    expect(forecast.text).not.toContain('snapshot.copy')
    await approve(forecast)
    await driveUntil(world.coordinator, world.site, { until: () => runState(world.coordinator) === 'done' })
  })

  it("backs off when a host's policy forbids uploads, and shows that in the status", async () => {
    world.brings = false
    hold('manual-aaaaaaaaaaaaaaaa', 'manual-bbbbbbbbbbbbbbbb', 'manual-cccccccccccccccc')
    const message = '/etc/drover/policy.json: deny_types holds snapshot.copy'
    world.site.hosts[0].script = (order) =>
      order.kind === 'snapshot.copy' ? { code: 'order.policy', message } : null
    for (let hour = 0; hour < 48; hour += 1) {
      world.coordinator.clock.advance(3_599_000)
      await pass(1)
    }
    expect(copyOrders()).toHaveLength(5)
    const token = await world.coordinator.token('viewer')
    const shown = await call(world.coordinator, 'GET /api/v1/clusters/home', { token })
    expect(shown.json['findings']).toMatchObject([
      { level: 'note', said: { code: 'finding.copies-refused', args: { host: 'node-1', message } } },
    ])
  })

  it('retries with backoff an upload that failed, or that succeeded without a backup arriving', async () => {
    world.brings = false
    hold('manual-aaaaaaaaaaaaaaaa')
    world.site.hosts[0].script = (order) =>
      order.kind === 'snapshot.copy' && copyOrders().length < 2
        ? { code: 'copy.unreached', message: 'no way' }
        : null
    await pass(50)
    expect(copyOrders()).toHaveLength(1)
    await pass(15)
    expect(copyOrders()).toHaveLength(2)
    await pass(290)
    expect(copyOrders()).toHaveLength(2)
    world.brings = true
    await pass(20)
    expect(copyOrders()).toHaveLength(3)
    expect(world.coordinator.context.world.copies.size).toBe(1)
    await pass(5)
    expect(world.coordinator.context.world.copyTries.size).toBe(0)
  })

  it('orders no upload until an offline server is back', async () => {
    await cutHost(world.coordinator, world.site.hosts[0])
    hold('manual-aaaaaaaaaaaaaaaa')
    await pass(5)
    expect(copyOrders()).toEqual([])
    await connectSite(world.coordinator, world.site)
    await pass(3)
    expect(copyOrders()).toHaveLength(1)
  })

  it('retains as many backups as the schedule keeps, and prunes older ones', async () => {
    await approve(
      await post('clusters/home/forecast', {
        spec: SMALL.replace('snapshots: false', 'snapshots: { schedule: "0 * * * *", keep: 2 }'),
      }),
    )
    await driveUntil(world.coordinator, world.site, { until: () => runState(world.coordinator) === 'done' })
    await ask('manual-aaaaaaaaaaaaaaaa')
    const all = ['manual-aaaaaaaaaaaaaaaa', ...[1, 2, 3].map((day) => `snapshot-2026010${String(day)}t0000z`)]
    for (let count = 1; count <= all.length; count += 1) {
      hold(...all.slice(0, count))
      await pass(4)
    }
    const { context } = world.coordinator
    for (const cluster of context.world.clusters.values()) await pruneCopies(context, cluster)
    const copies = await context.copies.list()
    expect(copies.map(({ snapshot }) => snapshot.name).toSorted()).toEqual([
      'manual-aaaaaaaaaaaaaaaa',
      'snapshot-20260102t0000z',
      'snapshot-20260103t0000z',
    ])
    expect((await readEvents(world.coordinator.context.db, 0, 500)).map(({ said }) => said.code)).toContain(
      'snapshot.copy-dropped',
    )
  })
})

describe('a backup and its snapshot', () => {
  const NAME = 'manual-aaaaaaaaaaaaaaaa'
  const OTHER = 'manual-bbbbbbbbbbbbbbbb'

  it('deletes the backup when its snapshot is deleted', async () => {
    hold(NAME, OTHER)
    await pass(6)
    await approve(await post(`clusters/home/snapshots/${NAME}/deletion`))
    await driveUntil(world.coordinator, world.site, { until: () => runState(world.coordinator) === 'done' })
    await deleteQueuedCopies(world.coordinator.context)
    expect((await listed()).map(({ name }) => name)).toEqual([OTHER])
    expect(world.coordinator.context.world.copies.size).toBe(1)
  })

  it('refuses to delete a backup whose snapshot is still on a server', async () => {
    hold(NAME)
    await pass(4)
    expect(
      await call(world.coordinator, `DELETE /api/v1/clusters/home/snapshots/${NAME}/copy`, {
        token: world.admin,
      }),
    ).toMatchObject({ status: 409, json: { code: 'resource.conflict' } })
  })

  it('restores from the backup when the server has lost the snapshot', async () => {
    hold(NAME, OTHER)
    await pass(6)
    hold()
    await pass(2)
    expect((await listed()).map(({ name, host }) => [name, host])).toEqual([
      [OTHER, null],
      [NAME, null],
    ])
    // The backup belongs to this cluster by UID, although the host dated it before the cluster's creation.
    expect((await post('clusters/home/restoration', { snapshot: null })).status).toBe(201)
    const forecast = await post('clusters/home/restoration', { snapshot: OTHER })
    expect(forecast.text).toContain('snapshot.fetch')
    await approve(forecast)
    await driveUntil(world.coordinator, world.site, { until: () => runState(world.coordinator) === 'done' })
    const kinds = world.site.hosts[0].ledger
      .filter(({ kind }) => kind !== 'snapshot.copy')
      .map(({ kind }) => kind)
      .slice(3)
    expect(kinds).toEqual(['snapshot.fetch', 'k3s.restore', 'k3s.start', 'snapshot.take'])
    expect((await post('clusters/home/restoration', { snapshot: 'nothing' })).status).toBe(404)
  })

  it("keeps a deleted cluster's backup, which can still be downloaded and deleted", async () => {
    hold(NAME)
    await pass(4)
    const forecast = await post('clusters/home/deletion', { confirm: 'home' })
    expect(forecast.text).toContain('finding.copies-stay')
    await approve(forecast)
    await driveUntil(world.coordinator, world.site, {
      until: () => !world.coordinator.context.world.clusters.has('home'),
    })
    hold()
    await pass(2)
    expect(await listed()).toMatchObject([{ name: NAME, host: null }])
    const answer = await world.coordinator.app.inject({
      method: 'GET',
      url: `/api/v1/clusters/home/snapshots/${NAME}/copy`,
      headers: { host: '10.0.0.1:8443', authorization: `Bearer ${world.admin}` },
    })
    expect(createHash('sha256').update(answer.rawPayload).digest('hex')).toBe(
      createHash('sha256').update(SNAPSHOT_BYTES).digest('hex'),
    )
    expect(
      (
        await call(world.coordinator, `DELETE /api/v1/clusters/home/snapshots/${NAME}/copy`, {
          token: world.admin,
        })
      ).status,
    ).toBe(200)
    expect(await listed()).toEqual([])
  })
})
