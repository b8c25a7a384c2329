import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import type { HostId, Snapshot } from '@drover/protocol'
import { createBackupEncryptor } from '@drover/protocol/node'
import { readArchive, streamFile } from '../../../packages/coordinator/src/backups/archives/archive-files.ts'
import { deriveBackupKey } from '../../../packages/coordinator/src/hosts/orders/secrets/backup-keys.ts'
import { finalizeBackupUpload } from '../../../packages/coordinator/src/backups/snapshots/receive-upload.ts'
import { openBackup } from '../../../packages/coordinator/src/backups/snapshots/open-backup.ts'
import type { LocalArchive } from '../../../packages/coordinator/src/backups/archives/local-archives.ts'
import { requireBackupOfSnapshot } from '../../../packages/coordinator/src/backups/snapshots/find-backup.ts'
import { encryptBackupFile } from './backup-order.ts'
import type { TestCoordinator } from './coordinator.ts'

const encrypt = ({ context }: TestCoordinator, snapshot: Snapshot, plain: Uint8Array): Buffer =>
  encryptBackupFile(createBackupEncryptor(snapshot, deriveBackupKey(context.keys.kek, snapshot)), plain)

/** Stores a backup as if a host had uploaded it. */
export const uploadTestBackup = async (
  coordinator: TestCoordinator,
  snapshot: Snapshot,
  plain: Uint8Array,
): Promise<void> => {
  await coordinator.context.backups.append(
    snapshot,
    0,
    Readable.from([encrypt(coordinator, snapshot, plain)]),
  )
  await finalizeBackupUpload(coordinator.context, snapshot, 'host' as HostId)
}

/** Writes a backup as Drover 0.4 did, and returns its path. The coordinator finds it at its next start. */
export const writeLegacyBackup = (
  coordinator: TestCoordinator,
  snapshot: Snapshot,
  plain: Uint8Array,
): string => {
  const folder = join(coordinator.context.dataDir.snapshots, snapshot.cluster)
  const path = join(folder, `${snapshot.name}.copy`)
  mkdirSync(folder, { recursive: true })
  writeFileSync(path, encrypt(coordinator, snapshot, plain))
  return path
}

/** Reads the datastore in the stored backup of a snapshot. */
export const readStoredBackup = ({ context }: TestCoordinator, snapshot: Snapshot): Promise<Buffer> =>
  buffer(openBackup(context, requireBackupOfSnapshot(context.state, snapshot)))

/** Returns an archive's files in their order. `key` is the text of a recovery key. */
export const unpackArchive = async (
  archive: LocalArchive | undefined,
  key: string,
): Promise<Record<string, Buffer>> => {
  if (archive === undefined) throw new Error('there is no archive')
  const files: Record<string, Buffer> = {}
  for await (const { path, data } of readArchive(
    streamFile(archive.path),
    archive.manifest,
    key.match(/^AGE-.*/gm) ?? [],
  ))
    files[path] = await buffer(Readable.from(data))
  return files
}
