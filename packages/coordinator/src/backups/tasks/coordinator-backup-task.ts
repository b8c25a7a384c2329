import { statSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { DroverError, HOUR_MS, type Time } from '@drover/protocol'
import { COORDINATOR_SMALL_FILES, writeCoordinatorArchive } from '../archives/coordinator-archive.ts'
import {
  isArchiveIntact,
  makeRoomForCoordinatorBackup,
  pruneCoordinatorBackups,
} from '../archives/coordinator-backups.ts'
import type { Context } from '../../fleet/context.ts'
import {
  coordinatorArchivesOf,
  type LocalArchive,
  locationsOfBackup,
  unchangedBackupOf,
} from '../archives/local-archives.ts'
import { COORDINATOR_BACKUP_TASK } from '../../fleet/state/tasks.ts'
import { readDatabaseBytes } from '../../store/catalog.ts'
import { readDatabaseDigest, readRecoveryMarks } from '../../store/recovery-marks.ts'
import { clearOldRequestAnswers } from '../../store/requests.ts'
import { readStagedSigningKey, releaseStagedSigningKey } from '../../system/next-signing-key.ts'
import {
  backUpDatabase,
  readDatabaseBackupAge,
  type WriteDatabaseBackup,
} from '../archives/database-backups.ts'
import type { Task } from '../../fleet/task.ts'
import { volumeStatesOf } from '../volumes/volume-state.ts'

/** A backup waits until changes pause for one poll, but no longer than this. */
const MAX_DEBOUNCE_MS = 60_000
/** The time between two backups is at least this, plus a second for each MB of the database. */
const MIN_GAP_MS = 10_000
/** The time between two backups while only routine work happens. */
const MAX_IDLE_MS = 6 * HOUR_MS

/**
 * Returns a text that changes when something has changed that a recovery needs. Polling it also notices what
 * `drover-coordinator` commands do in other processes.
 */
const readRevision = async ({ db, state, dataDir }: Context): Promise<string> =>
  JSON.stringify([
    await readRecoveryMarks(db),
    [
      state.hosts.size,
      [...state.hosts.values()].reduce((max, { enrolledAt }) => Math.max(max, enrolledAt), 0),
    ],
    [...state.clusters.values()].map(({ uid, generation }) => [uid, generation]),
    [...state.runs.values()].map(({ endedAt }) => endedAt),
    [...volumeStatesOf(state).values()].flatMap(({ repository }) =>
      repository === null ? [] : [repository.name, repository.holders],
    ),
    [dataDir.stagedSigning, ...COORDINATOR_SMALL_FILES.map((path) => join(dataDir.root, path))].map(
      (path) => statSync(path, { throwIfNoEntry: false })?.mtimeMs,
    ),
  ])

type Progress = {
  /** The last backup. Null if one is needed at once. */
  saved: { readonly revision: string; readonly at: Time } | null
  /** The last poll's revision, and since when it has differed from the saved one. */
  unsaved: { readonly revision: string; readonly since: Time } | null
  /** The last hourly backup, and the database's digest just before it. */
  hourly: { readonly archive: LocalArchive; readonly digest: string } | null
  /** The staged signing key in each backup that a recovery key opens, by the backup's id. */
  readonly stagedKeys: Map<string, string>
}

/** Returns the database's digest if the hourly backup is due. It is skipped if the last one is as good. */
const checkHourlyBackup = async (context: Context, { hourly }: Progress): Promise<string | null> => {
  const now = context.now()
  const unchanged = unchangedBackupOf(context.state)
  const age = await readDatabaseBackupAge(context)
  if (age < HOUR_MS || Math.abs(now - unchanged.checkedAt) < HOUR_MS) return null
  const digest = await readDatabaseDigest(context.db)
  if (age >= MAX_IDLE_MS || hourly?.digest !== digest || !(await isArchiveIntact(hourly.archive)))
    return digest
  await clearOldRequestAnswers(context.db, now - HOUR_MS)
  Object.assign(unchanged, { backupAt: hourly.archive.manifest.createdAt, checkedAt: now })
  return null
}

const isDue = async (context: Context, progress: Progress, revision: string): Promise<boolean> => {
  const { saved, unsaved } = progress
  const now = context.now()
  if (saved === null) return true
  if (saved.revision === revision) return false
  const since = unsaved?.since ?? now
  progress.unsaved = { revision, since }
  const hasPaused = unsaved?.revision === revision || now - since >= MAX_DEBOUNCE_MS
  return hasPaused && now - saved.at >= MIN_GAP_MS + (await readDatabaseBytes(context)) / 1000
}

/** Lets the next start use the staged signing key, once a backup that holds it is in another location. */
const releaseBackedUpKey = ({ state, dataDir, log }: Context, { stagedKeys }: Progress): void => {
  const staged = readStagedSigningKey(dataDir)
  for (const [id, key] of stagedKeys) {
    const location = locationsOfBackup(state, id).find(
      ({ isOnCoordinatorMachine }) => isOnCoordinatorMachine !== true,
    )
    if (key !== staged || !coordinatorArchivesOf(state).has(id)) stagedKeys.delete(id)
    if (key !== staged || location === undefined) continue
    releaseStagedSigningKey(dataDir, key)
    log.info({}, `the new signing key is backed up on ${location.name}, and takes effect at the next start`)
    return
  }
}

/**
 * Creates the task that archives the coordinator's own state: at start, with each hourly database backup, and
 * soon after a change.
 */
export const createCoordinatorBackupTask = (backup: WriteDatabaseBackup): Task => {
  const progress: Progress = { saved: null, unsaved: null, hourly: null, stagedKeys: new Map() }
  const run = async (context: Context): Promise<void> => {
    releaseBackedUpKey(context, progress)
    const revision = await readRevision(context)
    const digest = await checkHourlyBackup(context, progress)
    const isHourly = digest !== null
    if (isHourly) progress.saved = null
    if (!(await isDue(context, progress, revision))) return
    const temporary = join(context.dataDir.coordinatorBackups, 'drover.db')
    const stagedKey = readStagedSigningKey(context.dataDir)
    // Room for the copy, for the archive, and for the database to grow.
    const shortage = await makeRoomForCoordinatorBackup(context, 3 * (await readDatabaseBytes(context)))
    // The hourly backup makes room for itself, by deleting its older files.
    if (shortage !== null && !isHourly) throw new DroverError('storage.full', shortage)
    try {
      const database = isHourly
        ? await backUpDatabase(context, backup)
        : await backup(temporary).then(() => temporary)
      const archive = await writeCoordinatorArchive(context, { database, stagedKey })
      const { id, recipients } = archive.manifest
      coordinatorArchivesOf(context.state).set(id, archive)
      if (isHourly) progress.hourly = { archive, digest }
      if (stagedKey !== null && recipients.length > 0) progress.stagedKeys.set(id, stagedKey)
    } finally {
      await rm(temporary, { force: true })
    }
    Object.assign(progress, { saved: { revision, at: context.now() }, unsaved: null })
    await pruneCoordinatorBackups(context)
  }
  return {
    name: COORDINATOR_BACKUP_TASK,
    summary:
      "Backs up the coordinator's database and keys: at start, soon after a change, and at least every six hours",
    everyMs: 3_000,
    atStart: true,
    heldWhenSuperseded: true,
    run,
  }
}
