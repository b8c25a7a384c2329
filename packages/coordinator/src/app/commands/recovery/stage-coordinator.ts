import { mkdirSync, statSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { DroverError } from '@drover/protocol'
import { fsyncFolderSync } from '@drover/protocol/node'
import { readArchive } from '../../../backups/archives/archive-files.ts'
import { COORDINATOR_ARCHIVE_FILES } from '../../../backups/archives/coordinator-archive.ts'
import { chownRecursively, type DatabaseCommandContext, type InitOutput, newApiToken } from '../init.ts'
import { openRevocations } from '../../../fleet/revocations.ts'
import { openDatabase } from '../../startup/open-database.ts'
import { type DataDir, initDataDir, type Settings } from '../../../system/data-dir.ts'
import {
  markDatabaseRecovered,
  markDatabaseRehearsal,
  type RecoveryOptions,
} from '../../../failover/takeover/take-over.ts'
import type { Candidate } from './choose-backups.ts'
import { currentAndEarlierDirs, removeStagingDir, stagingDirOf } from './data-dir-switch.ts'

/** Unpacks a backup of the coordinator into an empty staging folder. Throws unless all of it is authentic. */
export const unpackCoordinatorBackup = async (
  dataDir: DataDir,
  { manifest, read }: Candidate,
  identities: readonly string[],
): Promise<void> => {
  const { root, keys } = stagingDirOf(dataDir)
  removeStagingDir(dataDir)
  for (const folder of [root, keys]) mkdirSync(folder, { mode: 0o700 })
  for await (const { path, data } of readArchive(read(new AbortController().signal), manifest, identities))
    if (COORDINATOR_ARCHIVE_FILES.some((known) => known === path))
      await writeFile(join(root, path), data, { mode: 0o600, flush: true })
  fsyncFolderSync(keys)
}

/**
 * Prepares the staged data so that the coordinator takes over on this machine. Returns the login details for
 * a new admin token.
 */
export const prepareStagedData = async (
  target: DatabaseCommandContext,
  settings: Settings,
  takeover: RecoveryOptions & { readonly isRehearsal?: boolean },
): Promise<InitOutput> => {
  const staged = stagingDirOf(target.dataDir)
  await initDataDir(staged, settings)
  const removed = currentAndEarlierDirs(target.dataDir).flatMap((dir) => openRevocations(dir).all())
  openRevocations(staged).add(removed)
  // `add` keeps the ids in memory if the disk is full, which is enough only for a running coordinator.
  const stored = new Set(openRevocations(staged).all())
  if (removed.some((id) => !stored.has(id)))
    throw new DroverError(
      'storage.full',
      `can't write ${staged.removed}: its disk is full. Nothing was changed.`,
    )
  const { db, close } = await openDatabase(staged, target)
  try {
    await (takeover.isRehearsal === true ? markDatabaseRehearsal : markDatabaseRecovered)(db, takeover)
  } finally {
    await close()
  }
  const login = await newApiToken({ ...target, dataDir: staged }, { owner: 'admin', role: 'admin' })
  if (process.getuid?.() === 0) chownRecursively(staged.root, statSync(target.dataDir.root))
  return login
}
