import { randomBytes } from 'node:crypto'
import { mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { type AddressInfo, connect, createServer, type Server } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import {
  type BackupUploadOrder,
  listenOnLoopback,
  orderBackupUpload,
  snapshotMetadataFor,
} from '@drover/test/kit/coordinator/backup-order.ts'
import { enrolHost, makeScriptedHost } from '@drover/test/kit/coordinator/scripted-host.ts'
import type { ScriptedHost } from '@drover/test/kit/coordinator/scripted-host-types.ts'
import { readStoredBackup } from '@drover/test/kit/coordinator/stored-backups.ts'
import { absolutePath } from '../path.ts'
import { getUploadStatus, uploadFile } from './upload.ts'

const PLAIN = randomBytes(3 * 1_048_576 + 77)
const SNAPSHOT = snapshotMetadataFor(PLAIN)
const fixture = {} as {
  root: string
  coordinator: TestCoordinator
  host: ScriptedHost
  url: string
  order: BackupUploadOrder
  proxy: Server | null
}

beforeEach(async () => {
  fixture.root = mkdtempSync(join(tmpdir(), 'drover-upload-'))
  fixture.coordinator = await startTestCoordinator()
  fixture.host = makeScriptedHost({ name: 'node-1', ip: '10.0.0.11' })
  fixture.proxy = null
  await enrolHost(fixture.coordinator, fixture.host)
  fixture.url = await listenOnLoopback(fixture.coordinator)
  fixture.order = await orderBackupUpload(fixture.coordinator, fixture.host, SNAPSHOT)
  writeFileSync(`${fixture.root}/state.db`, PLAIN)
})
afterEach(async () => {
  fixture.proxy?.close()
  await fixture.coordinator.remove()
  rmSync(fixture.root, { recursive: true })
})

const pin = (): string => fixture.coordinator.context.keys.pin.replace('sha256//', '')
const target = (more: { readonly base?: string; readonly pin?: string } = {}) => ({
  url: `${more.base ?? fixture.url}${fixture.order.path}`,
  pin: more.pin ?? pin(),
  authorization: fixture.order.authorization,
})
const signal = new AbortController().signal
const upload = (
  more: {
    readonly base?: string
    readonly pin?: string
    readonly onBytes?: (bytes: number, total: number) => void
  } = {},
) =>
  uploadFile(
    fixture.root,
    {
      ...target(more),
      from: absolutePath('/state.db'),
      sealer: fixture.order.sealer,
      onBytes: more.onBytes ?? (() => undefined),
    },
    signal,
  )

/** Resolves when the coordinator has received at least half of the forwarded bytes. */
const arrived = (passed: number): Promise<void> =>
  expect
    .poll(async () => (await getUploadStatus(target(), signal)).bytes, { timeout: 20_000 })
    .toBeGreaterThanOrEqual(passed / 2)

/** Starts a TCP proxy that drops a connection after `after` bytes, up to `times` times. */
const startCuttingProxy = (after: number, times: number): Promise<string> => {
  let left = times
  const to = Number(new URL(fixture.url).port)
  const proxy = createServer((client) => {
    const server = connect(to, '127.0.0.1')
    let passed = 0
    client.on('data', (chunk) => {
      passed += chunk.length
      if (left > 0 && passed > after) {
        left -= 1
        client.pause()
        server.write(chunk)
        void arrived(after).finally(() => [client, server].forEach((socket) => socket.destroy()))
      } else if (!server.write(chunk)) client.pause()
    })
    server.on('drain', () => client.resume())
    server.pipe(client)
    for (const socket of [client, server]) socket.on('error', () => undefined)
    client.on('close', () => server.destroy())
    server.on('close', () => client.destroy())
  })
  fixture.proxy = proxy
  return new Promise((resolve) =>
    proxy.listen(0, '127.0.0.1', () =>
      resolve(`https://127.0.0.1:${String((proxy.address() as AddressInfo).port)}`),
    ),
  )
}

describe('uploadFile', () => {
  it('uploads an entire encrypted snapshot and reports progress', async () => {
    const progress: number[] = []
    expect(await upload({ onBytes: (bytes) => progress.push(bytes) })).toEqual({
      sent: fixture.order.sealer.layout.total,
    })
    expect((await readStoredBackup(fixture.coordinator, SNAPSHOT)).equals(PLAIN)).toBe(true)
    expect([progress[0], progress.at(-1)]).toEqual([0, fixture.order.sealer.layout.total])
    expect(await getUploadStatus(target(), signal)).toMatchObject({ whole: true })
    expect(await upload()).toEqual({ sent: 0 })
  })

  it('an interrupted backup upload resumes from what the coordinator has, not from the start', async () => {
    const base = await startCuttingProxy(2_000_000, 1)
    const { sent } = await upload({ base })
    expect((await readStoredBackup(fixture.coordinator, SNAPSHOT)).equals(PLAIN)).toBe(true)
    const { total } = fixture.order.sealer.layout
    expect(sent).toBeGreaterThan(total)
    expect(sent).toBeLessThan(2 * total - 1_000_000)
  })

  it('a backup upload fails with the error copy.unreached when no data gets through', async () => {
    await expect(upload({ base: await startCuttingProxy(0, 1000) })).rejects.toMatchObject({
      code: 'copy.unreached',
    })
  })

  it("a backup isn't uploaded to a server without TLS or whose key doesn't match the pinned hash", async () => {
    await expect(upload({ pin: 'A'.repeat(43) })).rejects.toMatchObject({
      code: 'copy.unreached',
      message: expect.stringContaining("its key doesn't match the pin") as string,
    })
    await expect(upload({ base: fixture.url.replace('https', 'http') })).rejects.toMatchObject({
      code: 'copy.unreached',
    })
  })

  it("a backup upload with invalid authorization fails with the coordinator's error code", async () => {
    fixture.order = { ...fixture.order, authorization: 'Ticket none' }
    await expect(upload()).rejects.toMatchObject({ code: 'copy.ticket' })
  })

  it('a backup upload fails with snapshot.damaged when the snapshot file has been truncated', async () => {
    truncateSync(`${fixture.root}/state.db`, 2_000_000)
    await expect(upload()).rejects.toMatchObject({ code: 'snapshot.damaged' })
  })
})
