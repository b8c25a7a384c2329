import { randomBytes } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { request } from 'node:https'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { formatContentRange } from '@drover/protocol'
import { callApi, type TestResponse } from '@drover/test/kit/coordinator/call-api.ts'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import {
  type BackupUploadOrder,
  listenOnLoopback,
  orderBackupUpload,
  orderBackupDownload,
  encryptBackupFile,
  snapshotMetadataFor,
} from '@drover/test/kit/coordinator/backup-order.ts'
import { enrolHost, makeScriptedHost } from '@drover/test/kit/coordinator/scripted-host.ts'
import type { ScriptedHost } from '@drover/test/kit/coordinator/scripted-host-types.ts'
import { readStoredBackup } from '@drover/test/kit/coordinator/stored-backups.ts'
import { readEvents } from '../../../store/events.ts'
import type { OrderRow } from '../../../store/orders.ts'
import { applyChanges } from '../../../fleet/state/apply-changes.ts'

const PLAIN = randomBytes(1_048_576 + 500)
const SNAPSHOT = snapshotMetadataFor(PLAIN)
const AMPLE_FREE_BYTES = 10 ** 12
const fixture = {} as {
  coordinator: TestCoordinator
  host: ScriptedHost
  order: BackupUploadOrder
  sealed: Buffer
  free: number
  admin: string
  url: string
}

beforeEach(async () => {
  fixture.free = AMPLE_FREE_BYTES
  fixture.coordinator = await startTestCoordinator({
    freeBytes: async () => fixture.free,
  })
  fixture.host = makeScriptedHost({ name: 'node-1', ip: '10.0.0.11' })
  await enrolHost(fixture.coordinator, fixture.host)
  fixture.order = await orderBackupUpload(fixture.coordinator, fixture.host, SNAPSHOT)
  fixture.sealed = encryptBackupFile(fixture.order.sealer, PLAIN)
  fixture.admin = await fixture.coordinator.token('admin')
  fixture.url = await listenOnLoopback(fixture.coordinator)
})
afterEach(() => fixture.coordinator.remove())

type Put = {
  readonly from?: number
  readonly body?: Buffer
  readonly authorization?: string
  readonly path?: string
  readonly range?: string
  readonly type?: string
}

/** Uploads over a real connection, because streamed bodies need a socket. */
const put = ({
  from = 0,
  body = fixture.sealed.subarray(from),
  authorization = fixture.order.authorization,
  path = fixture.order.path,
  range = formatContentRange(from, fixture.sealed.length),
  type = 'application/octet-stream',
}: Put = {}): Promise<Pick<TestResponse, 'status' | 'json'>> =>
  new Promise((resolve, reject) => {
    const headers = {
      authorization,
      'content-type': type,
      'content-length': body.length,
      'content-range': range,
    }
    const sent = request(
      `${fixture.url}${path}`,
      { method: 'PUT', headers, rejectUnauthorized: false, agent: false },
      (answer) => {
        const parts: Buffer[] = []
        answer.on('data', (part: Buffer) => parts.push(part))
        answer.on('end', () =>
          resolve({
            status: answer.statusCode ?? 0,
            json: JSON.parse(Buffer.concat(parts).toString()) as TestResponse['json'],
          }),
        )
      },
    )
    sent.on('error', reject)
    sent.end(body)
  })
const getUploadStatus = (
  authorization = fixture.order.authorization,
  path = fixture.order.path,
): Promise<TestResponse> => callApi(fixture.coordinator, `GET ${path}`, { headers: { authorization } })
const api = (line: 'GET' | 'DELETE', token = fixture.admin): Promise<TestResponse> =>
  callApi(fixture.coordinator, `${line} /api/v1/clusters/home/snapshots/${SNAPSHOT.name}/copy`, { token })
const folder = (): string => join(fixture.coordinator.context.dataDir.snapshots, 'home')
const files = (): string[] => (existsSync(folder()) ? readdirSync(folder()) : [])
const archivePath = (): string => join(folder(), files().find((name) => name.endsWith('.tar.age')) ?? '')
const total = (): number => fixture.sealed.length
const completeStatus = (): TestResponse['json'] => ({ bytes: total(), total: total(), whole: true })

/** Uploads the first bytes of a backup, waits until they are on disk, and drops the connection. */
const uploadPartially = async (bytes: number): Promise<void> => {
  const headers = {
    authorization: fixture.order.authorization,
    'content-type': 'application/octet-stream',
    'content-length': total(),
    'content-range': formatContentRange(0, total()),
  }
  const sent = request(`${fixture.url}${fixture.order.path}`, {
    method: 'PUT',
    headers,
    rejectUnauthorized: false,
  }).on('error', () => undefined)
  sent.write(fixture.sealed.subarray(0, bytes))
  await expect.poll(async () => (await getUploadStatus()).json['bytes']).toBe(bytes)
  sent.destroy()
}

describe('backup upload', () => {
  it('an uploaded backup is verified, stored with mode 0600, announced by an event and listed', async () => {
    expect((await getUploadStatus()).json).toEqual({ bytes: 0, total: total(), whole: false })
    expect((await put()).json).toEqual(completeStatus())
    expect(files()).toEqual([expect.stringMatching(/\.manifest$/), expect.stringMatching(/\.tar\.age$/)])
    expect((await readStoredBackup(fixture.coordinator, SNAPSHOT)).equals(PLAIN)).toBe(true)
    expect([folder(), archivePath()].map((path) => statSync(path).mode & 0o777)).toEqual([0o700, 0o600])
    expect(
      (await readEvents(fixture.coordinator.context.db, 0, 200)).map(({ said: message }) => message.code),
    ).toContain('snapshot.copied')
    const listed = await callApi(fixture.coordinator, 'GET /api/v1/snapshots', { token: fixture.admin })
    expect(JSON.parse(listed.text)).toMatchObject([
      { name: SNAPSHOT.name, host: null, opens: null, copied: fixture.coordinator.clock.now() },
    ])
  })

  it("a cluster's list of snapshots has its backups, and another cluster's doesn't", async () => {
    await put()
    const list = (cluster: string) =>
      callApi(fixture.coordinator, `GET /api/v1/snapshots?cluster=${cluster}`, { token: fixture.admin })
    expect((await list('home')).json).toMatchObject([{ name: SNAPSHOT.name }])
    expect((await list('away')).json).toMatchObject({ code: 'resource.unknown' })
  })

  it('only admins can download a decrypted backup', async () => {
    await put()
    const answer = await fixture.coordinator.app.inject({
      method: 'GET',
      url: `/api/v1/clusters/home/snapshots/${SNAPSHOT.name}/copy`,
      headers: { host: '10.0.0.1:8443', authorization: `Bearer ${fixture.admin}` },
    })
    expect(answer.rawPayload.equals(PLAIN)).toBe(true)
    for (const role of ['viewer', 'auditor', 'operator'] as const)
      expect((await api('GET', await fixture.coordinator.token(role))).status).toBe(403)
    expect(
      await callApi(fixture.coordinator, 'GET /api/v1/clusters/home/snapshots/nothing/copy', {
        token: fixture.admin,
      }),
    ).toMatchObject({ status: 404, json: { code: 'copy.unknown' } })
  })

  it('the coordinator rediscovers a backup from its file after a restart', async () => {
    await put()
    await fixture.coordinator.stop()
    const { root, clock } = fixture.coordinator
    fixture.coordinator = await startTestCoordinator({ root, clock })
    expect([...fixture.coordinator.context.state.backups.values()].map(({ snapshot }) => snapshot)).toEqual([
      SNAPSHOT,
    ])
  })

  it('an admin can delete a backup whose snapshot is no longer on any host', async () => {
    await put()
    expect((await api('DELETE')).json).toEqual({ deleted: SNAPSHOT.name })
    expect(files()).toEqual([])
    const events = await readEvents(fixture.coordinator.context.db, 0, 200)
    expect(events.at(-1)?.said.code).toBe('snapshot.copy-dropped')
    expect((await api('DELETE')).json).toMatchObject({ code: 'copy.unknown' })
  })

  it('an interrupted backup upload resumes, even after a coordinator restart', async () => {
    await uploadPartially(700_000)
    expect((await getUploadStatus()).json).toMatchObject({ bytes: 700_000, whole: false })
    await fixture.coordinator.stop()
    const { root, clock } = fixture.coordinator
    fixture.coordinator = await startTestCoordinator({ root, clock })
    fixture.url = await listenOnLoopback(fixture.coordinator)
    expect((await put({ from: 700_000 })).json).toEqual(completeStatus())
    expect((await readStoredBackup(fixture.coordinator, SNAPSHOT)).equals(PLAIN)).toBe(true)
  })

  it('an upload that was fully written but not yet verified completes on the next attempt', async () => {
    await getUploadStatus()
    await fixture.coordinator.context.backups.append(SNAPSHOT, 0, Readable.from([fixture.sealed]))
    expect((await getUploadStatus()).json).toEqual({ bytes: total() - 1, total: total(), whole: false })
    expect((await put({ from: total() - 1 })).json).toEqual(completeStatus())
  })

  it('a resumed backup upload may resend bytes that the coordinator already has', async () => {
    await uploadPartially(700_000)
    expect((await put({ from: 300_000 })).json).toEqual(completeStatus())
  })

  it('a new upload attempt replaces one that hangs on a dead connection', async () => {
    const headers = {
      authorization: fixture.order.authorization,
      'content-type': 'application/octet-stream',
      'content-length': total(),
      'content-range': formatContentRange(0, total()),
    }
    const dead = request(`${fixture.url}${fixture.order.path}`, {
      method: 'PUT',
      headers,
      rejectUnauthorized: false,
    })
    const cut = new Promise((resolve) => void dead.on('error', resolve))
    dead.write(fixture.sealed.subarray(0, 5000))
    await expect.poll(async () => (await getUploadStatus()).json['bytes']).toBe(5000)
    expect((await put({ from: 5000 })).json).toEqual(completeStatus())
    await cut
  })
})

describe('backup tickets', () => {
  const refused = { status: 401, json: { code: 'copy.ticket' } }

  it.each<[string, () => string]>([
    ['no ticket', () => ''],
    ['an API token', () => `Bearer ${fixture.admin}`],
    [
      'a ticket with one letter changed',
      () => fixture.order.authorization.replace(/.$/, (last) => (last === 'A' ? 'E' : 'A')),
    ],
    [
      'a ticket of an order that does not exist',
      () => fixture.order.authorization.replace(/ord-.{16}/, `ord-${'a'.repeat(16)}`),
    ],
    ['a ticket without a MAC', () => `Ticket ${fixture.order.id}.`],
    ['two tickets', () => `${fixture.order.authorization}, ${fixture.order.authorization}`],
  ])('a backup upload with %s is rejected with 401', async (_what, authorization) => {
    expect(await put({ authorization: authorization() })).toMatchObject(refused)
    expect(await getUploadStatus(authorization())).toMatchObject(refused)
    expect(files()).toEqual([])
  })

  it("a host's upload credential (ticket) is accepted only for its own snapshot", async () => {
    const other = await orderBackupUpload(
      fixture.coordinator,
      fixture.host,
      snapshotMetadataFor(PLAIN, { name: 'manual-bbbbbbbbbbbbbbbb' }),
    )
    expect(await put({ authorization: other.authorization })).toMatchObject(refused)
    expect(
      await getUploadStatus(other.authorization, fixture.order.path.replace('/home/', '/other/')),
    ).toMatchObject(refused)
    expect(await getUploadStatus(other.authorization, other.path)).toMatchObject({ status: 200 })
  })

  const change = (to: Partial<OrderRow>): void => {
    const held = fixture.coordinator.context.state
    const row = held.orders.get(fixture.order.id)
    if (row !== undefined) applyChanges(held, { orders: [{ ...row, ...to }] })
  }

  it("a host's upload credential (ticket) allows one upload, and expires when its step ends", async () => {
    await put()
    expect(await put()).toMatchObject(refused)
    expect((await getUploadStatus()).json).toEqual(completeStatus())
    change({ endedAt: 1 })
    expect(await getUploadStatus()).toMatchObject(refused)
  })

  it("an upload credential (ticket) is rejected if its step isn't a backup upload", async () => {
    change({ kind: 'snapshot.take' })
    expect(await getUploadStatus()).toMatchObject(refused)
  })
})

describe('invalid uploads', () => {
  it.each<[string, () => Put]>([
    ['a range that starts after the stored bytes', () => ({ from: 10 })],
    ['a range of another length', () => ({ range: formatContentRange(0, fixture.sealed.length + 1) })],
    [
      'a range that ends early',
      () => ({ range: `bytes 0-9/${String(fixture.sealed.length)}`, body: fixture.sealed.subarray(0, 10) }),
    ],
    [
      'a body that is longer than its range',
      () => ({ body: Buffer.concat([fixture.sealed, Buffer.alloc(1)]) }),
    ],
    ['a body that is shorter than its range', () => ({ body: fixture.sealed.subarray(0, 100) })],
    ['no range', () => ({ range: '' })],
  ])('a backup upload with %s is rejected with 409', async (_what, options) => {
    expect(await put(options())).toMatchObject({ status: 409, json: { code: 'copy.range' } })
    expect(files()).toEqual([])
  })

  it.each<[string, (sealed: Buffer) => Buffer]>([
    ['a bit flipped', (sealed) => Buffer.from(sealed.map((byte, at) => (at === 5000 ? byte ^ 1 : byte)))],
    ['another head', (sealed) => Buffer.concat([Buffer.from('x'), sealed.subarray(1)])],
    ['zeros', (sealed) => Buffer.alloc(sealed.length)],
  ])("a backup upload that can't be decrypted is rejected and discarded: %s", async (_what, change) => {
    expect(await put({ body: change(fixture.sealed) })).toMatchObject({
      status: 422,
      json: { code: 'copy.damaged' },
    })
    expect(files()).toEqual([])
    expect((await put()).json).toEqual(completeStatus())
  })

  it('an uploaded backup that was encrypted for another cluster is rejected', async () => {
    const other = await orderBackupUpload(
      fixture.coordinator,
      fixture.host,
      snapshotMetadataFor(PLAIN, { cluster: 'other' }),
    )
    const frames = encryptBackupFile(other.sealer, PLAIN).subarray(other.sealer.head.length)
    expect(await put({ body: Buffer.concat([fixture.order.sealer.head, frames]) })).toMatchObject({
      status: 422,
      json: { code: 'copy.damaged' },
    })
  })

  it("an uploaded backup is rejected if its content doesn't match the checksum that its host reported", async () => {
    const corrupted = Buffer.from(PLAIN.map((byte, at) => (at === 77 ? byte ^ 1 : byte)))
    expect(await put({ body: encryptBackupFile(fixture.order.sealer, corrupted) })).toMatchObject({
      status: 422,
      json: { code: 'copy.damaged' },
    })
  })

  it('a backup upload is rejected unless its content type is application/octet-stream', async () => {
    expect(await put({ type: 'image/png' })).toMatchObject({ status: 415, json: { code: 'request.media' } })
    expect(await put({ type: 'application/json', body: Buffer.from('{}') })).toMatchObject({
      status: 409,
      json: { code: 'copy.range' },
    })
  })

  it("a backup that doesn't fit on the disk is rejected before the upload, stating the space needed", async () => {
    fixture.free = 300_000_000
    expect((await getUploadStatus()).status).toBe(200)
    fixture.free = 268_000_000
    const answer = await getUploadStatus()
    expect(answer).toMatchObject({ status: 507, json: { code: 'copy.space' } })
    expect(String(answer.json['message'])).toMatch(/ has 255 MB free .* needs 259 MB/)
    expect((await put()).status).toBe(507)
    expect(files()).toEqual([])
  })
})

/**
 * Downloads a path. Returns the bytes received before the connection closed, and whether the response was
 * complete.
 */
const download = (
  path: string,
  authorization: string,
): Promise<{ readonly status: number; readonly bytes: Buffer; readonly isWhole: boolean }> =>
  new Promise((resolve, reject) => {
    const sent = request(
      `${fixture.url}${path}`,
      { headers: { authorization }, rejectUnauthorized: false, agent: false },
      (answer) => {
        const parts: Buffer[] = []
        answer.on('data', (part: Buffer) => parts.push(part))
        answer.on('error', () => undefined)
        answer.on('close', () =>
          resolve({ status: answer.statusCode ?? 0, bytes: Buffer.concat(parts), isWhole: answer.complete }),
        )
      },
    )
    sent.on('error', reject)
    sent.end()
  })

it("the download of a backup that is corrupted on the coordinator's disk is aborted", async () => {
  await put()
  const path = archivePath()
  const bytes = readFileSync(path)
  writeFileSync(path, Buffer.from(bytes.map((byte, at) => (at === bytes.length - 30 ? byte ^ 1 : byte))))
  const got = await download(
    `/api/v1/clusters/home/snapshots/${SNAPSHOT.name}/copy`,
    `Bearer ${fixture.admin}`,
  )
  expect([got.isWhole, got.bytes.equals(PLAIN.subarray(0, got.bytes.length))]).toEqual([false, true])
})

describe('a host fetching a backup', () => {
  it('a host can fetch a decrypted backup only with the credential (ticket) of a snapshot.fetch step', async () => {
    await put()
    const fetch = await orderBackupDownload(fixture.coordinator, fixture.host, SNAPSHOT)
    expect(await download(`${fetch.path}/file`, fetch.authorization)).toEqual({
      status: 200,
      bytes: PLAIN,
      isWhole: true,
    })
    for (const authorization of [fixture.order.authorization, `Bearer ${fixture.admin}`])
      expect((await download(`${fetch.path}/file`, authorization)).status).toBe(401)
    expect(await getUploadStatus(fetch.authorization)).toMatchObject({ status: 401 })
    expect((await put({ authorization: fetch.authorization })).status).toBe(401)
  })

  it("a host that fetches a backup gets 404 when the backup doesn't exist", async () => {
    const fetch = await orderBackupDownload(fixture.coordinator, fixture.host, SNAPSHOT)
    expect((await download(`${fetch.path}/file`, fetch.authorization)).status).toBe(404)
  })
})
