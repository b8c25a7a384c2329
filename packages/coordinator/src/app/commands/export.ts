import { mkdirSync, rmSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { type BackupManifest, backupPathOf } from '@drover/protocol/backups'
import { listArchives, saveArchive, streamFile } from '../../backups/archives/archive-files.ts'
import { writeCoordinatorArchive } from '../../backups/archives/coordinator-archive.ts'
import { listBackupFolders } from '../../backups/snapshots/backup-folders.ts'
import { copyClusterBackups } from './recovery/choose-backups.ts'
import { openDatabase } from '../startup/open-database.ts'
import type { LocalArchive } from '../../backups/archives/local-archives.ts'
import { isDiskFault } from '../../store/is-disk-fault.ts'
import { readRecipients } from '../../store/backups/recovery-keys.ts'
import { readSetting } from '../../store/settings.ts'
import { readKeys, readSettings } from '../../system/data-dir.ts'
import { readStagedSigningKey } from '../../system/next-signing-key.ts'
import { refuseCommand } from './arguments.ts'
import { runAsOwnerOfAsync } from './data-dir-access.ts'
import type { DatabaseCommandContext } from './init.ts'
import { coordinatorServiceState } from './service.ts'
import { fileErrorText } from '../../system/file-error-text.ts'

type Context = DatabaseCommandContext & { readonly version: string; readonly out: (text: string) => void }

/** Returns a new backup of the coordinator, written into `work`, and the backups of its clusters. */
const collectArchives = async (context: Context, work: string) => {
  const { dataDir, version, now, out } = context
  const log = { warn: (_: object, text: string): void => out(`${text}\n`) }
  const settings = readSettings(dataDir)
  const keys = await readKeys(dataDir)
  await using opened = await openDatabase(dataDir, context)
  const { db, backup } = opened
  if ((await readRecipients(db)).length === 0)
    refuseCommand('there is no recovery key that could open the backup. Create one: drover backup key create')
  mkdirSync(work, { recursive: true, mode: 0o700 })
  const database = join(work, 'drover.db')
  await backup(database)
  const epoch = (await readSetting(db, 'epoch')) ?? 0
  const own = await writeCoordinatorArchive(
    {
      db,
      keys,
      epoch,
      version,
      settings,
      log,
      now: () => now,
      dataDir: { ...dataDir, coordinatorBackups: work },
    },
    { database, stagedKey: readStagedSigningKey(dataDir) },
  )
  const clusters: LocalArchive[] = []
  for (const { path } of await listBackupFolders(dataDir.snapshots))
    clusters.push(...(await listArchives(path, { keys, log })))
  return { own, clusters }
}

const cannotWrite = (folder: string) => (error: NodeJS.ErrnoException) => {
  if (isDiskFault(error)) refuseCommand(`can't write to ${folder}: its disk is full or read-only`)
  if (!['EACCES', 'ENOTDIR', 'EEXIST'].includes(error.code ?? '')) throw error
  refuseCommand(`can't write to ${folder} (${fileErrorText(error)}): choose another folder`)
}

/** `export FOLDER`: writes a new backup of the coordinator, and the newest of each cluster, for a move. */
export const runExportCommand = async (folder: string, context: Context): Promise<void> => {
  const { dataDir, out, now } = context
  readSettings(dataDir)
  const work = join(dataDir.root, 'exporting')
  const folderOf = (manifest: BackupManifest): string => dirname(join(folder, backupPathOf(manifest)))
  try {
    const { own, clusters } = await runAsOwnerOfAsync(dataDir.root, () => collectArchives(context, work))
    const candidates = clusters.map((archive) => ({ ...archive, read: () => streamFile(archive.path) }))
    await copyClusterBackups(candidates, { folderOf, out, now })
      .then(() => saveArchive(folderOf(own.manifest), own, streamFile(own.path)))
      .catch(cannotWrite(folder))
  } finally {
    rmSync(work, { recursive: true, force: true })
  }
  out(`Wrote the encrypted backups to ${resolve(folder)}. Copy that folder to the new machine, and run there:
  sudo drover-coordinator restore --from FOLDER\n`)
  if (coordinatorServiceState(dataDir.root) === 'running')
    out(`The coordinator is still running, so later changes will be missing. For a move, stop it and export again:
  sudo systemctl disable --now drover-coordinator\n`)
}
