import { mkdirSync, mkdtempSync, readdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { CAPABILITY_FLOOR, createMessage, HOUR_MS } from '@drover/protocol'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { enrolHost, makeScriptedHost } from '@drover/test/kit/coordinator/scripted-host.ts'
import { unpackArchive } from '@drover/test/kit/coordinator/stored-backups.ts'
import { judgeCoordinatorBackups } from '../archives/coordinator-backups.ts'
import { runRotateKeyCommand } from '../../app/commands/rotate-key.ts'
import { commit } from '../../fleet/commit.ts'
import { openDatabase } from '../../app/startup/open-database.ts'
import { type LocalArchive, localArchives, coordinatorArchivesOf } from '../archives/local-archives.ts'
import type { BackupLocation } from '../../fleet/state/backup-location.ts'
import { findCoordinatorBackupProblems } from '../../health/findings/coordinator-backups.ts'
import { createCoordinatorBackupTask } from './coordinator-backup-task.ts'
import { runTask } from '../../fleet/task-runner.ts'
import type { Task } from '../../fleet/task.ts'

const fixture = {} as { coordinator: TestCoordinator; task: Task; key: string; copies: number; free: number }
const context = () => fixture.coordinator.context
const archives = () => localArchives(context().state)

const start = async (options: Parameters<typeof startTestCoordinator>[0]): Promise<void> => {
  fixture.coordinator = await startTestCoordinator({ ...options, freeBytes: async () => fixture.free })
  fixture.task = createCoordinatorBackupTask(async (file) => {
    const { backup, close } = await openDatabase(context().dataDir, { now: 0 })
    await backup(file)
    await close()
    utimesSync(file, new Date(context().wallTime()), new Date(context().wallTime()))
    fixture.copies += 1
  })
}
const restart = async (): Promise<void> => {
  const { root, clock } = fixture.coordinator
  await fixture.coordinator.stop()
  await start({ root, clock })
}
const poll = async (times: number, everyMs = 3000): Promise<void> => {
  for (let count = 0; count < times; count += 1) {
    fixture.coordinator.clock.advance(everyMs)
    await runTask(context(), fixture.task)
  }
}
const enrol = (number: number) =>
  enrolHost(
    fixture.coordinator,
    makeScriptedHost({ name: `node-${String(number)}`, ip: `10.0.0.${String(number)}` }),
  )
const createKey = async (): Promise<string> => {
  const token = await fixture.coordinator.token('admin')
  return String((await callApi(fixture.coordinator, 'POST /api/v1/recovery-keys', { token })).json['text'])
}

beforeEach(async () => {
  Object.assign(fixture, { copies: 0, free: 10 ** 12 })
  await start({})
  fixture.key = await createKey()
})
afterEach(() => fixture.coordinator.remove())

it('an idle coordinator is archived at each start and every six hours, from one database copy each time', async () => {
  await poll(10)
  await poll(6, HOUR_MS)
  await restart()
  await poll(1)
  const { backups, coordinatorBackups } = context().dataDir
  expect([archives().length, fixture.copies]).toEqual([3, 3])
  expect([readdirSync(backups).length, readdirSync(coordinatorBackups).length]).toEqual([2, 6])
})

it.each([
  ['an event', () => context().emitEvent({ at: 1, said: createMessage('run.superseded') })],
  ['a setting', () => commit(context(), { settings: [{ key: 'holder-urls', value: ['https://10.0.0.9'] }] })],
  [
    "a host's new key",
    () =>
      commit(context(), {
        hosts: [...context().state.hosts.values()].map((host) => ({ ...host, sealKey: new Uint8Array(32) })),
      }),
  ],
  ['damage to the last backup', async () => writeFileSync(archives()[0].path, 'junk', { flag: 'r+' })],
])('%s brings back the hourly backup, once', async (_what, change) => {
  await enrol(11)
  await poll(2, HOUR_MS)
  expect(fixture.copies).toBe(1)
  await change()
  await poll(1, HOUR_MS)
  expect(fixture.copies).toBe(2)
  await poll(2, HOUR_MS)
  expect(fixture.copies).toBe(2)
})

it("a backup isn't late while nothing has changed, but it is once the task stops checking that", async () => {
  const isLateAfter = (ms: number): boolean =>
    findCoordinatorBackupProblems(context().state, context().now() + ms).some(
      ({ said }) => said.code === 'finding.coordinator-backup-late',
    )
  for (let hour = 0; hour < 6; hour += 1) {
    await poll(1, HOUR_MS)
    expect(isLateAfter(0)).toBe(false)
  }
  expect([fixture.copies, isLateAfter(2 * HOUR_MS), isLateAfter(3 * HOUR_MS)]).toEqual([1, false, true])
})

it('a burst of enrolments makes one backup, and a new recovery key another', async () => {
  await poll(1)
  for (let number = 11; number < 17; number += 1) {
    await enrol(number)
    await poll(1)
  }
  await poll(1)
  expect(archives()).toHaveLength(2)
  const key = await createKey()
  await poll(4)
  expect(await unpackArchive(archives()[0], key)).toHaveProperty(['drover.db'])
})

it('on a full disk, the task fails with the reason and keeps the newest backup', async () => {
  await poll(2, 6 * HOUR_MS)
  const [newest] = archives()
  fixture.free = 0
  await enrol(11)
  await poll(4)
  expect(archives()).toEqual([newest])
  expect(context().state.tasks.get(fixture.task.name)?.failures.get(null)?.message).toContain('0 MB free')
})

it('on a full disk, a damaged backup is no reason to delete the intact one before it', async () => {
  await poll(2, 6 * HOUR_MS)
  const [newest, intact] = archives()
  writeFileSync(newest.path, 'junk', { flag: 'r+' })
  fixture.free = 0
  await enrol(11)
  await poll(4)
  expect(archives()).toEqual([intact])
})

it('retention keeps the newest five and one for each of 24 hours', () => {
  const all = Array.from(
    { length: 200 },
    (_, at) =>
      ({ manifest: { id: String(at), cluster: null, createdAt: (199 - at) * 900_000 } }) as LocalArchive,
  )
  const state = { ...context().state, features: new Map() }
  for (const one of all) coordinatorArchivesOf(state).set(one.manifest.id, one)
  expect(judgeCoordinatorBackups({ ...context(), state }).filter(({ isKept }) => isKept)).toHaveLength(27)
})

const rotate = async (...flags: readonly string[]): Promise<string> => {
  await enrol(11)
  const hosts = [...context().state.hosts.values()]
  await commit(context(), { hosts: hosts.map((host) => ({ ...host, capability: CAPABILITY_FLOOR })) })
  return runRotateKeyCommand(['signing', ...flags], { dataDir: context().dataDir, now: 1 })
}
const copyToHost = (copied: readonly LocalArchive[]): void => {
  const copies: BackupLocation['copies'] = new Map(copied.map((one) => [one.manifest.id, one]))
  context().state.backupLocations.set('host/a', { kind: 'host', name: 'a', copies } as BackupLocation)
}

it('a new signing key is used only after a backup of it has left, also by a coordinator restored from that', async () => {
  const old = context().keys.signing.publicKey
  await poll(1)
  const before = archives()
  expect(await rotate()).toContain('the new key is staged')
  copyToHost(before)
  await poll(5)
  await restart()
  expect(context().keys.signing.publicKey).toEqual(old)
  await poll(1)
  const files = await unpackArchive(archives()[0], fixture.key)
  copyToHost(archives())
  await poll(1)
  await restart()
  const { publicKey } = context().keys.signing
  expect([Buffer.from(publicKey).equals(old), archives().length]).toEqual([false, 3])

  const root = mkdtempSync(join(tmpdir(), 'drover-restored-'))
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true })
    writeFileSync(join(root, path), content, { mode: 0o600 })
  }
  const restored = await startTestCoordinator({ root })
  await restored.stop().finally(() => rmSync(root, { recursive: true }))
  expect(restored.context.keys.signing.publicKey).toEqual(publicKey)
  expect(restored.context.state.recovery.restore).not.toBeNull()
})

it('rotate signing --now needs no backup', async () => {
  const old = context().keys.signing.publicKey
  await rotate('--now')
  await restart()
  expect(context().keys.signing.publicKey).not.toEqual(old)
})
