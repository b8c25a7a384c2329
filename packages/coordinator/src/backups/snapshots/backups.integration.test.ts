import {
  existsSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { dirname } from 'node:path'
import { Readable } from 'node:stream'
import { scheduledJobId } from '@drover/protocol'
import { buildSummaries, utcTimeFormatter } from '@drover/protocol/summary'
import { createBackupEncryptor } from '@drover/protocol/node'
import { startTestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { encryptBackupFile, snapshotMetadataFor } from '@drover/test/kit/coordinator/backup-order.ts'
import { SMALL_SPEC } from '@drover/test/kit/coordinator/drive.ts'
import {
  disconnectHost,
  enrolHost,
  makeScriptedHost,
  FAKE_SNAPSHOT_CONTENT,
} from '@drover/test/kit/coordinator/scripted-host.ts'
import { planFindingsOf, useBackups } from '@drover/test/kit/coordinator/use-backups.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { beforeEach, describe, expect, it, vi } from 'vitest'
import { needsAlert } from '../../core/notify/alerts.ts'
import { verifyBackups } from './verify-backups.ts'
import { deriveBackupKey } from '../../hosts/orders/secrets/backup-keys.ts'
import { deleteQueuedBackups } from './deletion-queue.ts'
import { pruneBackups } from './prune-backups.ts'
import { finalizeBackupUpload } from './receive-upload.ts'

const HOUR_MS = 3_600_000
const SPEC = SMALL_SPEC.replace(
  'snapshots: false',
  'snapshots: { schedule: "0 * * * *", keep: 2, keepDaily: 0 }\nworkloadFailover: false\nreserveMemory: false',
)
const fixture = useSite()
const { takeSnapshot, dropSnapshots, advanceSeconds, api, live, overview } = useBackups(fixture)

const server = () => fixture.site.hosts[0]
const now = (): number => fixture.coordinator.clock.now()
/** Advances one hour, has the server take a snapshot and uploads it. */
const backUp = async (name: string, aheadMs = 0): Promise<number> => {
  fixture.coordinator.clock.advance(HOUR_MS)
  const at = now() + aheadMs
  takeSnapshot(name, [server()], at)
  await advanceSeconds(3)
  return at
}
const fileOf = (name: string): string =>
  fixture.coordinator.context.state.backups.get(`home/${name}`)?.archive?.path ?? ''
const stored = async (): Promise<string[]> =>
  (await fixture.coordinator.context.backups.list()).map(({ snapshot }) => snapshot.name).toSorted()
const check = (): Promise<void> => verifyBackups(fixture.coordinator.context, new AbortController().signal)
const prune = async (): Promise<void> => {
  const { context } = fixture.coordinator
  for (const cluster of context.state.clusters.values()) await pruneBackups(context, cluster)
}
const status = async () => buildSummaries(await overview(), { clock: utcTimeFormatter(now()) }, now())[0]
const findings = async (): Promise<string[]> =>
  ((await live())?.findings ?? []).map(({ level, said: message }) => `${level} ${message.code}`)
const restoreLatest = () => api('POST /api/v1/clusters/home/restoration', { snapshot: null })
const deleteCopy = (name: string) => api(`DELETE /api/v1/clusters/home/snapshots/${name}/copy`)
const restart = async (): Promise<void> => {
  const { root, clock } = fixture.coordinator
  await fixture.coordinator.stop()
  fixture.coordinator = await startTestCoordinator({ root, clock })
}
const failUploads = (message: string): void => {
  server().script = ({ kind }) => (kind === 'snapshot.copy' ? { code: 'copy.space', message } : null)
}

beforeEach(async () => {
  await fixture.approve(await fixture.forecast(SPEC))
  await fixture.until('done')
})

describe("when uploads don't arrive", () => {
  it('status, an alert and a metric report an overdue backup until a new one is uploaded', async () => {
    const at = await backUp('first')
    expect((await status()).kind).toBe('well')
    failUploads('the disk is full')
    for (const name of ['a', 'b', 'c']) {
      dropSnapshots(server(), 'first', 'a', 'b')
      await backUp(name)
    }
    const late = await status()
    expect(late.sentence).toMatch(/newest backup of home is 3 h old.*the disk is full/)
    expect(needsAlert(late)).toBe(true)
    expect((await api('GET /metrics')).text).toContain(
      `drover_backup_timestamp_seconds{cluster="home"} ${String(at / 1000)}`,
    )
    server().script = () => null
    await backUp('d')
    expect((await status()).kind).toBe('well')
  })

  it('a new cluster is healthy without a backup and says so, but not once its server refuses uploads', async () => {
    const conditions = async () => (await api('GET /api/v1/clusters/home/conditions')).json
    const backupRecent = (expected: object): unknown =>
      expect.arrayContaining([expect.objectContaining({ type: 'BackupRecent', ...expected })])
    await advanceSeconds(1)
    expect(await conditions()).toMatchObject({
      healthy: true,
      conditions: backupRecent({
        message: 'No backup is overdue.',
        evidence: "there is no backup yet; the first one isn't overdue",
      }),
    })
    await backUp('first')
    server().script = ({ kind }) =>
      kind === 'snapshot.copy' ? { code: 'order.policy', message: 'not allowed' } : null
    await backUp('a')
    expect(await conditions()).toMatchObject({ healthy: true })
    await backUp('b')
    expect(await conditions()).toMatchObject({
      healthy: false,
      conditions: backupRecent({ status: 'False', reason: 'BackupsRefused', evidence: 'not allowed' }),
    })
  })

  it('status offers no restore point that exists only on an unreachable server', async () => {
    failUploads('the disk is full')
    const at = await backUp('a')
    expect(await live()).toMatchObject({ restorePoint: at, backupAt: null })
    expect((await status()).lines).toEqual(['The coordinator has no backup of it yet.'])
    await backUp('b')
    expect(await findings()).toEqual(['asks finding.backup-missing'])
    await disconnectHost(fixture.coordinator, server())
    fixture.coordinator.clock.advance(60_000)
    expect(await live()).toMatchObject({ restorePoint: null })
    await enrolHost(fixture.coordinator, makeScriptedHost({ name: 'spare', ip: '10.0.0.19' }))
    const moved = await api('POST /api/v1/clusters/home/restoration', { snapshot: null, onto: 'spare' })
    expect(moved.json['message']).toContain('the newest, b, is only on node-1')
  })
})

it("a cluster needs attention once its snapshots are overdue because the server's disk is full", async () => {
  await backUp('first')
  const failSnapshot = async (): Promise<void> => {
    fixture.coordinator.clock.advance(2 * HOUR_MS)
    const order = scheduledJobId({ what: 'sched', schedule: 'snapshot', at: now() })
    const failure = {
      code: 'step.space',
      message: 'the disk is full',
      evidence: '',
      undone: 'undone',
    } as const
    server().outbox.set(order, { order, attempt: 1, state: 'failed', elapsedMs: 1, ...failure })
    await advanceSeconds(1)
  }
  await failSnapshot()
  expect(await findings()).toEqual(['note finding.no-snapshot'])
  await failSnapshot()
  expect((await status()).sentence).toMatch(/didn't take the snapshot .* the disk is full/)
})

it.each(['paused', 'asking'])('backups continue while a run is in state %s', async (state) => {
  server().script = ({ kind }) => (kind === 'schedule.set' ? { code: 'schedule.unknown' } : null)
  const run = await fixture.approve(await fixture.forecast(SPEC.replace('keep: 2', 'keep: 3')))
  if (state === 'paused') await api(`POST /api/v1/runs/${String(run.json['id'])}/pause`, {})
  await fixture.until(state)
  await backUp('a')
  expect([await stored(), (await live())?.run?.state]).toEqual([['a'], state])
})

describe("after a server's clock was a month ahead", () => {
  it("after a server's clock is corrected, future-dated backups are reported, skipped and pruned", async () => {
    await backUp('before')
    const { live: hosts } = fixture.coordinator.context.state
    const setOffset = (clockOffsetMs: number): unknown =>
      hosts.set(server().id, { online: true, onlineAt: 0, ...hosts.get(server().id), clockOffsetMs })
    setOffset(720 * HOUR_MS)
    for (const name of ['future-1', 'future-2']) await backUp(name, 720 * HOUR_MS)
    await prune()
    expect(await stored()).toEqual(['before', 'future-1', 'future-2'])
    expect(await findings()).toContain('asks finding.snapshot-future')
    setOffset(0)
    await backUp('after-1')
    const at = await backUp('after-2')
    await prune()
    await advanceSeconds(3)
    expect(await stored()).toEqual(['after-1', 'after-2'])
    expect(await findings()).toEqual(['note finding.snapshot-future'])
    expect(await live()).toMatchObject({ restorePoint: at, backupAt: at })
    const planned = planFindingsOf(await restoreLatest())
    expect(
      planned.flatMap(({ code, args }) =>
        args['snapshot'] === undefined ? [] : [`${code} ${String(args['snapshot'])}`],
      ),
    ).toEqual([
      'finding.restore-age after-2',
      'finding.restore-newer future-2',
      'finding.restore-newer future-1',
    ])
  })
})

describe('a damaged backup', () => {
  const flipBit = (file: string): void => {
    const bytes = readFileSync(file)
    writeFileSync(
      file,
      bytes.map((byte, at) => (at === bytes.length - 30 ? byte ^ 1 : byte)),
    )
  }

  it.each<[string, (file: string) => void, number]>([
    ['missing', (file) => rmSync(file), 0],
    ['truncated', (file) => truncateSync(file, 2000), 0],
    ['corrupted', flipBit, 24 * HOUR_MS],
  ])(
    'verification detects a backup that is %s, and the server uploads it again',
    async (_what, damage, afterMs) => {
      const at = await backUp('a')
      damage(fileOf('a'))
      fixture.coordinator.clock.advance(afterMs)
      await check()
      expect(await live()).toMatchObject({ backupAt: null })
      expect(await findings()).toContain('asks finding.backup-damaged')
      await advanceSeconds(3)
      await check()
      expect((await api('GET /api/v1/clusters/home/snapshots/a/copy')).status).toBe(200)
      expect(readdirSync(dirname(fileOf('a')))).toHaveLength(2)
      expect(await live()).toMatchObject({ backupAt: at })
      expect(Object.keys(server().facts.snapshots)).toEqual(['a'])
    },
  )

  it("downloading a truncated backup fails with copy.damaged and doesn't advise deleting the snapshot", async () => {
    await backUp('a')
    truncateSync(fileOf('a'), 2000)
    const answer = await api('GET /api/v1/clusters/home/snapshots/a/copy')
    expect(answer).toMatchObject({ status: 422, json: { code: 'copy.damaged' } })
    expect(answer.text).not.toContain('delete')
    expect(await live()).toMatchObject({ backupAt: null })
    expect((await deleteCopy('a')).status).toBe(200)
  })

  it('a restore skips a backup listed as damaged until it is readable again', async () => {
    const first = await backUp('a')
    const second = await backUp('b')
    dropSnapshots(server(), 'a', 'b')
    await advanceSeconds(1)
    renameSync(fileOf('b'), `${fileOf('b')}.away`)
    await check()
    expect(await live()).toMatchObject({ restorePoint: first })
    expect(JSON.parse((await api('GET /api/v1/snapshots')).text)).toMatchObject([
      { name: 'b', copied: null, damage: 'the backup file is missing' },
      { name: 'a' },
    ])
    expect(planFindingsOf(await restoreLatest())).toContainEqual(
      expect.objectContaining({ code: 'finding.restore-newer-unusable' }),
    )
    expect(await api('POST /api/v1/clusters/home/restoration', { snapshot: 'b' })).toMatchObject({
      json: { code: 'copy.damaged' },
    })
    renameSync(`${fileOf('b')}.away`, fileOf('b'))
    fixture.coordinator.clock.advance(HOUR_MS)
    await check()
    expect(await live()).toMatchObject({ restorePoint: second })
  })

  it('a damaged backup never causes an intact one to be pruned, even right after a restart', async () => {
    for (const name of ['a', 'b', 'c']) await backUp(name)
    flipBit(fileOf('c'))
    await restart()
    await prune()
    await check()
    await prune()
    expect(await stored()).toEqual(['a', 'b', 'c'])
  })
})

it("a retried restore fetches the backup when the server's own snapshot is damaged", async () => {
  await backUp('a')
  server().script = ({ kind }) => (kind === 'k3s.restore' ? { code: 'snapshot.damaged' } : null)
  const run = await fixture.approve(await restoreLatest())
  await fixture.until('asking')
  server().script = () => null
  dropSnapshots(server(), 'a')
  await advanceSeconds(1)
  await api(`POST /api/v1/runs/${String(run.json['id'])}/retry`, {})
  await fixture.until('done')
  const kinds = server().ledger.map(({ kind }) => kind)
  expect(kinds.slice(kinds.indexOf('k3s.restore')).slice(0, 3)).toEqual([
    'k3s.restore',
    'snapshot.fetch',
    'k3s.restore',
  ])
})

it('logs each backup download', async () => {
  await backUp('a')
  const headers = { host: '10.0.0.1:8443', authorization: `Bearer ${fixture.admin}` }
  const answer = await fixture.coordinator.app.inject({
    url: '/api/v1/clusters/home/snapshots/a/copy',
    headers,
  })
  expect(answer.rawPayload.equals(FAKE_SNAPSHOT_CONTENT)).toBe(true)
  expect(fixture.coordinator.lines.map(({ sentence }) => sentence)).toContain(
    'the backup of snapshot a is being downloaded',
  )
})

it('a fully received backup upload survives a transient read error and is finalized on retry', async () => {
  const { context } = fixture.coordinator
  const snapshot = snapshotMetadataFor(FAKE_SNAPSHOT_CONTENT)
  const sealed = encryptBackupFile(
    createBackupEncryptor(snapshot, deriveBackupKey(context.keys.kek, snapshot)),
    FAKE_SNAPSHOT_CONTENT,
  )
  await context.backups.append(snapshot, 0, Readable.from([sealed]))
  vi.spyOn(context.backups, 'readUpload').mockRejectedValueOnce(new Error('EMFILE'))
  await expect(finalizeBackupUpload(context, snapshot, server().id)).rejects.toThrow('EMFILE')
  await finalizeBackupUpload(context, snapshot, server().id)
  expect(await stored()).toEqual([snapshot.name])
})

describe('removing backups', () => {
  it('refuses to delete the last good backup, even when two deletions race', async () => {
    for (const name of ['a', 'b']) await backUp(name)
    dropSnapshots(server(), 'a', 'b')
    await advanceSeconds(1)
    const both = await Promise.all([deleteCopy('a'), deleteCopy('b')])
    expect(both.flatMap(({ json }) => json['code'] ?? [])).toEqual(['snapshot.last'])
    expect(await stored()).toHaveLength(1)
  })

  it("deleting a backup file doesn't hold the coordinator's global lock", async () => {
    for (const name of ['a', 'b', 'c']) await backUp(name)
    const { context } = fixture.coordinator
    const { remove } = context.backups
    // Acquiring the lock throws if it is already held.
    vi.spyOn(context.backups, 'remove').mockImplementation(async (...args) => {
      await context.withLock(() => Promise.resolve())
      return remove(...args)
    })
    await prune()
    dropSnapshots(server(), 'a', 'b')
    await advanceSeconds(1)
    expect((await deleteCopy('b')).status).toBe(200)
    expect(await stored()).toEqual(['c'])
  })

  it("a backup whose file can't be deleted stays listed, and the next pruning removes it", async () => {
    for (const name of ['a', 'b', 'c']) await backUp(name)
    const { context } = fixture.coordinator
    vi.spyOn(context.backups, 'remove').mockRejectedValueOnce(new Error('EROFS'))
    await expect(prune()).rejects.toThrow('EROFS')
    expect(context.state.backups.size).toBe(3)
    await prune()
    expect([context.state.backups.size, await stored()]).toEqual([2, ['b', 'c']])
  })

  it("doesn't prune the backup that a planned restore needs", async () => {
    for (const name of ['a', 'b', 'c']) await backUp(name)
    await api('POST /api/v1/clusters/home/restoration', { snapshot: 'a' })
    await prune()
    expect(await stored()).toEqual(['a', 'b', 'c'])
  })

  it('removes the backup of a deleted snapshot even if the coordinator stops in between', async () => {
    for (const name of ['a', 'b']) await backUp(name)
    await fixture.approve(await api('POST /api/v1/clusters/home/snapshots/a/deletion', {}))
    await fixture.until('done')
    await restart()
    expect(existsSync(fileOf('a'))).toBe(true)
    await deleteQueuedBackups(fixture.coordinator.context)
    expect(await stored()).toEqual(['b'])
  })
})
