import { randomBytes } from 'node:crypto'
import { Readable } from 'node:stream'
import { afterEach, beforeEach, expect, it } from 'vitest'
import type { Snapshot } from '@drover/protocol'
import { createBackupEncryptor, toBase64Url, utf8 } from '@drover/protocol/node'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { encryptBackupFile, snapshotMetadataFor } from '@drover/test/kit/coordinator/backup-order.ts'
import { createMemoryBackupStore } from '@drover/test/kit/coordinator/memory-backup-store.ts'
import { commit } from '../context/commit.ts'
import { encryptSecret, secretId, LEGACY_BACKUP_KEY_NAME } from '../store/secrets.ts'
import { deriveBackupKey, backupDecryptionKeys } from './backup-keys.ts'
import type { BackupStore } from './backup-store.ts'
import { decryptBackupFrames } from './decrypt-backup.ts'
import { reencryptLegacyBackups, ROLLBACK_PERIOD_MS } from './reencrypt-backups.ts'
import { removeBackup } from './remove-backup.ts'

const PLAIN = randomBytes(2 * 1_048_576 + 500)
const SHARED = new Uint8Array(randomBytes(32))
const [OLD, NEW] = ['manual-aaaaaaaaaaaaaaaa', 'manual-bbbbbbbbbbbbbbbb'].map((name) =>
  snapshotMetadataFor(PLAIN, { name }),
) as [Snapshot, Snapshot]
const fixture = {} as { coordinator: TestCoordinator }
const never = new AbortController().signal

const put = async (snapshot: Snapshot, key: Uint8Array): Promise<void> => {
  const { context } = fixture.coordinator
  const { backups } = context
  await backups.append(
    snapshot,
    0,
    Readable.from([encryptBackupFile(createBackupEncryptor(snapshot, key), PLAIN)]),
  )
  await backups.keep(snapshot)
  await context.withLock(() =>
    commit(context, { backups: [{ snapshot, since: 1, from: null, word: 'alone' }] }),
  )
}
/** Decrypts a backup. Throws if none of the keys works. */
const open = async (snapshot: Snapshot, keys: readonly Uint8Array[]): Promise<Buffer> => {
  const parts: Uint8Array[] = []
  const backup = await fixture.coordinator.context.backups.read(snapshot, 'whole')
  for await (const part of decryptBackupFrames(backup, keys)) parts.push(part)
  return Buffer.concat(parts)
}

beforeEach(async () => {
  fixture.coordinator = await startTestCoordinator({ backups: () => createMemoryBackupStore() })
  const { context } = fixture.coordinator
  const { kek } = context.keys
  const secret = {
    id: secretId('home', LEGACY_BACKUP_KEY_NAME),
    value: utf8(toBase64Url(SHARED)),
    kek,
    now: 1,
  }
  await context.withLock(async () => commit(context, { secrets: [await encryptSecret(secret)] }))
  await put(OLD, SHARED)
  await put(NEW, deriveBackupKey(kek, NEW))
  await reencryptLegacyBackups(context, never)
  fixture.coordinator.clock.advance(ROLLBACK_PERIOD_MS)
})
afterEach(() => fixture.coordinator.remove())

it('a backup with a cluster-wide key stays readable and gets its own key after the rollback period', async () => {
  const { context } = fixture.coordinator
  expect((await open(OLD, await backupDecryptionKeys(context, OLD))).equals(PLAIN)).toBe(true)
  expect(await reencryptLegacyBackups(context, never)).toBe(1)
  await expect(open(OLD, [SHARED])).rejects.toThrow('another key')
  for (const snapshot of [OLD, NEW])
    expect((await open(snapshot, [deriveBackupKey(context.keys.kek, snapshot)])).equals(PLAIN)).toBe(true)
  expect(await reencryptLegacyBackups(context, never)).toBe(0)
})

it("a backup of an earlier cluster with the same name is re-encrypted in that cluster's folder", async () => {
  const { context } = fixture.coordinator
  const { settled: resolved, spec } = buildPlannerInput({ hosts: [] }).input
  const cluster = { name: 'home', revision: 1, generation: 1, spec, settled: resolved, createdAt: 1 }
  await commit(context, { clusters: [{ ...cluster, uid: 'home.first' }] })
  await put(OLD, SHARED)
  await commit(context, { deletedCopies: [NEW] })
  await commit(context, { clusters: [{ ...cluster, uid: 'home.second' }] })
  expect(await reencryptLegacyBackups(context, never)).toBe(1)
  const earlier = { ...OLD, uid: 'home.first' }
  expect((await open(earlier, [deriveBackupKey(context.keys.kek, OLD)])).equals(PLAIN)).toBe(true)
  await expect(open(OLD, [SHARED])).rejects.toThrow('no copy')
})

it("one backup's key doesn't decrypt another backup", async () => {
  await expect(open(NEW, [deriveBackupKey(fixture.coordinator.context.keys.kek, OLD)])).rejects.toThrow(
    'another key',
  )
})

it('leaves the backup unchanged when re-encryption is aborted, and starts over next time', async () => {
  const { context } = fixture.coordinator
  await expect(reencryptLegacyBackups(context, AbortSignal.abort())).rejects.toThrow('aborted')
  expect((await open(OLD, [SHARED])).equals(PLAIN)).toBe(true)
  expect(await context.backups.uploadedBytes(OLD)).toBe(0)
  expect(await reencryptLegacyBackups(context, never)).toBe(1)
})

it("re-encryption continues past a damaged backup, and doesn't recreate one deleted meanwhile", async () => {
  const { context } = fixture.coordinator
  const damaged = snapshotMetadataFor(PLAIN, { name: 'manual-cccccccccccccccc', at: 1 })
  const deleted = snapshotMetadataFor(PLAIN, { name: 'manual-dddddddddddddddd', at: 2 })
  await put(damaged, new Uint8Array(randomBytes(32)))
  await put(deleted, SHARED)
  const { read } = context.backups
  const backups: BackupStore = {
    ...context.backups,
    read: async (snapshot, stage) => {
      if (snapshot.name === deleted.name && stage === 'begun') {
        for (const backup of context.state.backups.values())
          if (backup.snapshot.name === deleted.name)
            await removeBackup(context, backup, { why: 'somebody deleted it' })
      }
      return read(snapshot, stage)
    },
  }
  await reencryptLegacyBackups({ ...context, backups }, never)
  expect((await open(OLD, [deriveBackupKey(context.keys.kek, OLD)])).equals(PLAIN)).toBe(true)
  expect((await context.backups.list()).map(({ snapshot }) => snapshot.name)).not.toContain(deleted.name)
  expect(fixture.coordinator.lines.filter(({ level }) => level === 'warn')).toHaveLength(1)
})
