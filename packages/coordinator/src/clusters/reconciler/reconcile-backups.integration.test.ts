import { createHash } from 'node:crypto'
import { Readable } from 'node:stream'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { type Order, RequestIdSchema, type Snapshot } from '@drover/protocol'
import { callApi, type TestResponse } from '@drover/test/kit/coordinator/call-api.ts'
import { encryptBackupFile } from '@drover/test/kit/coordinator/backup-order.ts'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { disconnectHost, FAKE_SNAPSHOT_CONTENT } from '@drover/test/kit/coordinator/scripted-host.ts'
import {
  connectAllHosts,
  advanceSecondsUntil,
  enrolServerAndWorker,
  runStateOf,
  type ScriptedFleet,
  SMALL_SPEC,
  advanceOneSecond,
} from '@drover/test/kit/coordinator/drive.ts'
import { createBackupEncryptor } from '@drover/protocol/node'
import { commit } from '../../fleet/commit.ts'
import { deriveBackupKey } from '../../hosts/orders/secrets/backup-keys.ts'
import { deleteQueuedBackups } from '../../backups/snapshots/deletion-queue.ts'
import { pruneBackups } from '../../backups/snapshots/prune-backups.ts'
import { finalizeBackupUpload } from '../../backups/snapshots/receive-upload.ts'
import { readEvents } from '../../store/events.ts'
import type { RequestRow } from '../../store/requests.ts'
import { uploadAttemptsOf } from '../../hosts/orders/snapshot-uploads.ts'

const fixture = {} as { coordinator: TestCoordinator; site: ScriptedFleet; admin: string; brings: boolean }

const post = (path: string, body: unknown = {}): Promise<TestResponse> =>
  callApi(fixture.coordinator, `POST /api/v1/${path}`, { token: fixture.admin, body })
const approve = ({ json }: TestResponse): Promise<TestResponse> =>
  post(`forecasts/${String(json['id'])}/approve`, { hash: json['hash'] })
const listed = async (): Promise<{ name: string; host: string | null; copied: number | null }[]> =>
  JSON.parse(
    (await callApi(fixture.coordinator, 'GET /api/v1/snapshots', { token: fixture.admin })).text,
  ) as {
    name: string
    host: string | null
    copied: number | null
  }[]
const uploadOrders = (): Order[] =>
  fixture.site.hosts[0].ledger.filter(({ kind }) => kind === 'snapshot.copy')
const snapshotIn = ({ params }: Order): Snapshot => (params as { snapshot: Snapshot }).snapshot
/** Stores an operator's request for the snapshot with this name. */
const recordSnapshotRequest = async (name: string): Promise<void> => {
  const { context } = fixture.coordinator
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
  await context.withLock(() => commit(context, { requests: [row] }))
}
/** Sets the server's snapshots, oldest first. */
const setServerSnapshots = (...names: readonly string[]): void => {
  const [server] = fixture.site.hosts
  server.facts = {
    ...server.facts,
    snapshots: Object.fromEntries(names.map((name) => [name, { cluster: 'home', incarnation: 1 }])),
  }
}

/** Simulates a host executing an upload order: appends all bytes and finalizes the backup. */
const upload = async (snapshot: Snapshot): Promise<void> => {
  const { context } = fixture.coordinator
  const sealer = createBackupEncryptor(snapshot, deriveBackupKey(context.keys.kek, snapshot))
  await context.backups.append(snapshot, 0, Readable.from([encryptBackupFile(sealer, FAKE_SNAPSHOT_CONTENT)]))
  await finalizeBackupUpload(context, snapshot, fixture.site.hosts[0].id)
}

/** Advances time, and completes the ordered uploads if `fixture.brings` is set. */
const advanceSeconds = async (seconds: number): Promise<void> => {
  for (let second = 0; second < seconds; second += 1) {
    const before = uploadOrders().length
    await advanceOneSecond(fixture.coordinator, fixture.site)
    for (const order of uploadOrders().slice(before)) if (fixture.brings) await upload(snapshotIn(order))
  }
}

beforeEach(async () => {
  fixture.brings = true
  fixture.coordinator = await startTestCoordinator()
  fixture.site = await enrolServerAndWorker(fixture.coordinator)
  fixture.admin = await fixture.coordinator.token('admin')
  await approve(
    await post('clusters/home/forecast', {
      spec: `${SMALL_SPEC}\nworkloadFailover: false\nreserveMemory: false`,
    }),
  )
  await advanceSecondsUntil(fixture.coordinator, fixture.site, {
    until: () => runStateOf(fixture.coordinator) === 'done',
  })
})
afterEach(() => fixture.coordinator.remove())

describe('snapshot backups', () => {
  it('uploads snapshots automatically, newest first and one at a time', async () => {
    setServerSnapshots('snapshot-20260101t0000z', 'snapshot-20260102t0000z')
    await advanceSeconds(8)
    expect(uploadOrders().map((order) => snapshotIn(order).name)).toEqual([
      'snapshot-20260102t0000z',
      'snapshot-20260101t0000z',
    ])
    expect((await listed()).map(({ host, copied }) => [host, copied === null])).toEqual([
      ['node-1', false],
      ['node-1', false],
    ])
  })

  it('snapshots reported by an agent node are never backed up, so it receives no backup key', async () => {
    setServerSnapshots('snapshot-20260101t0000z')
    await advanceSeconds(4)
    const [, agent] = fixture.site.hosts
    const fakes = Array.from({ length: 9 }, (_, at) => `snapshot-2027010${String(at)}t0000z`)
    agent.facts = {
      ...agent.facts,
      snapshots: Object.fromEntries(fakes.map((name) => [name, { cluster: 'home', incarnation: 1 }])),
    }
    await advanceSeconds(4)
    expect(agent.ledger.filter(({ kind }) => kind === 'snapshot.copy')).toEqual([])
    expect(
      [...fixture.coordinator.context.state.backups.values()].map(({ snapshot }) => snapshot.name),
    ).toEqual(['snapshot-20260101t0000z'])
  })

  it("backup uploads aren't listed in plans, and a failing upload doesn't block a run", async () => {
    fixture.brings = false
    setServerSnapshots('manual-aaaaaaaaaaaaaaaa')
    fixture.site.hosts[0].script = (order) =>
      order.kind === 'snapshot.copy' ? { code: 'copy.unreached', message: 'no way' } : null
    await advanceSeconds(2)
    const plan = await post('clusters/home/forecast', {
      spec: SMALL_SPEC.replace('snapshots: false', 'snapshots: { schedule: "0 * * * *", keep: 2 }'),
    })
    expect(plan.text).not.toContain('snapshot.copy')
    await approve(plan)
    await advanceSecondsUntil(fixture.coordinator, fixture.site, {
      until: () => runStateOf(fixture.coordinator) === 'done',
    })
  })

  it("backs off when a host's policy forbids uploads, and shows that in the status", async () => {
    fixture.brings = false
    setServerSnapshots('manual-aaaaaaaaaaaaaaaa', 'manual-bbbbbbbbbbbbbbbb', 'manual-cccccccccccccccc')
    const message = '/etc/drover/policy.json: deny_types holds snapshot.copy'
    fixture.site.hosts[0].script = (order) =>
      order.kind === 'snapshot.copy' ? { code: 'order.policy', message } : null
    for (let hour = 0; hour < 48; hour += 1) {
      fixture.coordinator.clock.advance(3_599_000)
      await advanceSeconds(1)
    }
    expect(uploadOrders()).toHaveLength(5)
    const token = await fixture.coordinator.token('viewer')
    const response = await callApi(fixture.coordinator, 'GET /api/v1/clusters/home', { token })
    expect(response.json['findings']).toMatchObject([
      { level: 'note', said: { code: 'finding.copies-refused', args: { host: 'node-1', message } } },
    ])
  })

  it('a backup upload is retried with backoff if it fails, or reports success but delivers nothing', async () => {
    fixture.brings = false
    setServerSnapshots('manual-aaaaaaaaaaaaaaaa')
    fixture.site.hosts[0].script = (order) =>
      order.kind === 'snapshot.copy' && uploadOrders().length < 2
        ? { code: 'copy.unreached', message: 'no way' }
        : null
    await advanceSeconds(50)
    expect(uploadOrders()).toHaveLength(1)
    await advanceSeconds(15)
    expect(uploadOrders()).toHaveLength(2)
    await advanceSeconds(290)
    expect(uploadOrders()).toHaveLength(2)
    fixture.brings = true
    await advanceSeconds(20)
    expect(uploadOrders()).toHaveLength(3)
    expect(fixture.coordinator.context.state.backups.size).toBe(1)
    await advanceSeconds(5)
    expect(uploadAttemptsOf(fixture.coordinator.context.state).size).toBe(0)
  })

  it('no backup upload is requested from an offline server until it reconnects', async () => {
    await disconnectHost(fixture.coordinator, fixture.site.hosts[0])
    setServerSnapshots('manual-aaaaaaaaaaaaaaaa')
    await advanceSeconds(5)
    expect(uploadOrders()).toEqual([])
    await connectAllHosts(fixture.coordinator, fixture.site)
    await advanceSeconds(3)
    expect(uploadOrders()).toHaveLength(1)
  })

  it('retains as many backups as the schedule keeps, and prunes older ones', async () => {
    await approve(
      await post('clusters/home/forecast', {
        spec: SMALL_SPEC.replace('snapshots: false', 'snapshots: { schedule: "0 * * * *", keep: 2 }'),
      }),
    )
    await advanceSecondsUntil(fixture.coordinator, fixture.site, {
      until: () => runStateOf(fixture.coordinator) === 'done',
    })
    await recordSnapshotRequest('manual-aaaaaaaaaaaaaaaa')
    const all = ['manual-aaaaaaaaaaaaaaaa', ...[1, 2, 3].map((day) => `snapshot-2026010${String(day)}t0000z`)]
    for (let count = 1; count <= all.length; count += 1) {
      setServerSnapshots(...all.slice(0, count))
      await advanceSeconds(4)
    }
    const { context } = fixture.coordinator
    for (const cluster of context.state.clusters.values()) await pruneBackups(context, cluster)
    const copies = await context.backups.list()
    expect(copies.map(({ snapshot }) => snapshot.name).toSorted()).toEqual([
      'manual-aaaaaaaaaaaaaaaa',
      'snapshot-20260102t0000z',
      'snapshot-20260103t0000z',
    ])
    const events = (await readEvents(context.db, 0, 500)).map(({ said }) => said)
    expect(events.filter((said) => JSON.stringify(said).includes('snapshot.cop'))).toMatchObject([
      { code: 'snapshot.copied', args: { name: 'manual-aaaaaaaaaaaaaaaa' } },
    ])
  })
})

describe('a backup and its snapshot', () => {
  const NAME = 'manual-aaaaaaaaaaaaaaaa'
  const OTHER = 'manual-bbbbbbbbbbbbbbbb'

  it('deletes the backup when its snapshot is deleted', async () => {
    setServerSnapshots(NAME, OTHER)
    await advanceSeconds(6)
    await approve(await post(`clusters/home/snapshots/${NAME}/deletion`))
    await advanceSecondsUntil(fixture.coordinator, fixture.site, {
      until: () => runStateOf(fixture.coordinator) === 'done',
    })
    expect(fixture.coordinator.context.state.backups.size).toBe(2)
    expect((await listed()).map(({ name }) => name)).toEqual([OTHER])
    await deleteQueuedBackups(fixture.coordinator.context)
    expect(fixture.coordinator.context.state.backups.size).toBe(1)
  })

  it('refuses to delete a backup whose snapshot is still on a server', async () => {
    setServerSnapshots(NAME)
    await advanceSeconds(4)
    expect(
      await callApi(fixture.coordinator, `DELETE /api/v1/clusters/home/snapshots/${NAME}/copy`, {
        token: fixture.admin,
      }),
    ).toMatchObject({ status: 409, json: { code: 'resource.conflict' } })
  })

  it('restores from the backup when the server has lost the snapshot', async () => {
    setServerSnapshots(NAME, OTHER)
    await advanceSeconds(6)
    setServerSnapshots()
    await advanceSeconds(2)
    expect((await listed()).map(({ name, host }) => [name, host])).toEqual([
      [OTHER, null],
      [NAME, null],
    ])
    // The backup belongs to this cluster by UID, although the host dated it before the cluster's creation.
    expect((await post('clusters/home/restoration', { snapshot: null })).status).toBe(201)
    const plan = await post('clusters/home/restoration', { snapshot: OTHER })
    expect(plan.text).toContain('snapshot.fetch')
    await approve(plan)
    await advanceSecondsUntil(fixture.coordinator, fixture.site, {
      until: () => runStateOf(fixture.coordinator) === 'done',
    })
    const kinds = fixture.site.hosts[0].ledger
      .filter(({ kind }) => kind !== 'snapshot.copy')
      .map(({ kind }) => kind)
      .slice(3)
    expect(kinds).toEqual(['snapshot.fetch', 'k3s.restore', 'k3s.start', 'snapshot.take'])
    expect((await post('clusters/home/restoration', { snapshot: 'nothing' })).status).toBe(404)
  })

  it("keeps a deleted cluster's backup, which can still be downloaded and deleted", async () => {
    setServerSnapshots(NAME)
    await advanceSeconds(4)
    const plan = await post('clusters/home/deletion', { confirm: 'home' })
    expect(plan.text).toContain('finding.copies-stay')
    await approve(plan)
    await advanceSecondsUntil(fixture.coordinator, fixture.site, {
      until: () => !fixture.coordinator.context.state.clusters.has('home'),
    })
    setServerSnapshots()
    await advanceSeconds(2)
    expect(await listed()).toMatchObject([{ name: NAME, host: null }])
    const answer = await fixture.coordinator.app.inject({
      method: 'GET',
      url: `/api/v1/clusters/home/snapshots/${NAME}/copy`,
      headers: { host: '10.0.0.1:8443', authorization: `Bearer ${fixture.admin}` },
    })
    expect(createHash('sha256').update(answer.rawPayload).digest('hex')).toBe(
      createHash('sha256').update(FAKE_SNAPSHOT_CONTENT).digest('hex'),
    )
    expect(
      (
        await callApi(fixture.coordinator, `DELETE /api/v1/clusters/home/snapshots/${NAME}/copy`, {
          token: fixture.admin,
        })
      ).status,
    ).toBe(200)
    expect(await listed()).toEqual([])
  })
})
