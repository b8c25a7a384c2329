import { closeSync, existsSync, fstatSync, openSync, readSync, rmSync, writeSync } from 'node:fs'
import { DroverError } from '@drover/protocol'
import { decryptAtRest } from '@drover/protocol/node'
import { formatUtcMinute } from '@drover/protocol/summary'
import { describeSpaceShortage, freeDiskBytes } from '../../system/free-space.ts'
import { readKeyEncryptionKey } from '../../system/data-dir.ts'
import { readDatabaseUrl } from '../../store/database-url.ts'
import {
  type DatabaseBackupSummary,
  inspectDatabaseBackup,
  swapInDatabaseBackup,
} from '../../store/sqlite/restore-database.ts'
import { refuseCommand, refuseUnreadable } from './arguments.ts'
import { lockDataDir, runAsOwnerOf, runAsOwnerOfAsync } from './data-dir-access.ts'
import type { DatabaseCommandContext } from './init.ts'
import { confirm, type Dialog } from './prompt.ts'
import { assertNoOtherCoordinator, type Replaced, replacePostgresData } from './restore-postgres.ts'
import { controlService, coordinatorServiceState, findProcessUsing } from './service.ts'

/**
 * `restore FILE`: replaces the database with a backup while the service is stopped, and keeps the previous
 * database. Nothing changes until the backup is validated and the user confirms. Returns the exit code.
 */
export const restoreDatabase = async (
  { file, yes }: { readonly file: string; readonly yes: boolean },
  target: DatabaseCommandContext,
  terminal: Dialog,
): Promise<number> => {
  const { root, database, kek } = target.dataDir
  if (!existsSync(kek))
    refuseCommand(
      `${kek} is missing: restore the keys folder first, because the database can't be read without it. To restore both from an encrypted backup: sudo drover-coordinator restore --recovery-key-file FILE`,
    )
  const service = coordinatorServiceState(root)
  if (service === 'running' && process.getuid?.() !== 0)
    refuseCommand(`this needs root, to stop the service: sudo drover-coordinator restore ${file}`)
  await assertAlone(target, service === 'running')
  const staged = `${database}.restoring`
  try {
    await copyTo(staged, file, root)
    const contents = await validateBackup(staged, file, target)
    terminal.out(summary(file, contents))
    if (!yes && !(await confirm(terminal, 'Replace the current database with it? The current one is kept.')))
      return 1
    await replaceDatabase(staged, target, { terminal, service })
    return 0
  } finally {
    runAsOwnerOf(root, () => removeAll(staged))
  }
}

const assertAlone = async ({ dataDir }: DatabaseCommandContext, isServiceRunning: boolean): Promise<void> => {
  const url = readDatabaseUrl(dataDir)
  if (url !== undefined) await assertNoOtherCoordinator(url, isServiceRunning)
  if (!isServiceRunning) assertNotInUse(dataDir.database)
}

const assertNotInUse = (database: string): void => {
  const holder = findProcessUsing(database)
  if (holder !== null)
    refuseCommand(
      `process ${String(holder)} is using ${database}: stop the coordinator first, then run this again`,
    )
}

const removeAll = (file: string): void => {
  for (const suffix of ['', '-wal', '-shm', '-journal']) rmSync(file + suffix, { force: true })
}

/**
 * Copies the backup to the staging path. It reads as the current user, usually root, so that any location
 * works, and writes as the data directory's owner.
 */
const copyTo = async (staged: string, file: string, root: string): Promise<void> => {
  const suffixes = existsSync(`${file}-wal`) ? ['', '-wal'] : ['']
  runAsOwnerOf(root, () => removeAll(staged))
  for (const suffix of suffixes) {
    const from = openToRead(file + suffix)
    try {
      const shortage = describeSpaceShortage(
        await freeDiskBytes(root),
        fstatSync(from).size,
        'the restored database',
      )
      if (shortage !== null) throw new DroverError('storage.full', shortage)
      runAsOwnerOf(root, () => copyAll(from, staged + suffix))
    } finally {
      closeSync(from)
    }
  }
}

const openToRead = (file: string): number => {
  try {
    return openSync(file, 'r')
  } catch (error) {
    return refuseUnreadable(file, error)
  }
}

const copyAll = (from: number, path: string): void => {
  const to = openSync(path, 'wx', 0o600)
  const chunk = Buffer.alloc(1_048_576)
  for (let read = readSync(from, chunk); read > 0; read = readSync(from, chunk)) writeSync(to, chunk, 0, read)
  closeSync(to)
}

const validateBackup = async (
  staged: string,
  file: string,
  { dataDir, nativeBinding }: DatabaseCommandContext,
): Promise<DatabaseBackupSummary> => {
  const contents = runAsOwnerOf(dataDir.root, () =>
    inspectDatabaseBackup(staged, { name: file, nativeBinding }),
  )
  const { secret } = contents
  if (
    secret !== null &&
    (await decryptAtRest(new Uint8Array(secret.boxed), secret.id, readKeyEncryptionKey(dataDir))) === null
  )
    refuseCommand(
      `${file} belongs to another coordinator: ${dataDir.kek} can't decrypt its secrets. Nothing was changed. If the keys folder was lost, restore it first.`,
    )
  return contents
}

const summary = (
  file: string,
  { hosts, clusters, newest, openRuns, openRollouts }: DatabaseBackupSummary,
): string =>
  [
    `${file} is a complete backup of this coordinator's database.`,
    `  last event  ${newest === null ? 'none' : `${formatUtcMinute(newest)} UTC`}`,
    `  hosts       ${String(hosts)}`,
    `  clusters    ${clusters.length === 0 ? 'none' : clusters.join(', ')}`,
    ...openRuns.map(
      ({ id, cluster, by }) => `  open run    ${id} on ${cluster}, approved by ${by}: will be paused`,
    ),
    ...openRollouts.map((id) => `  rollout     ${id}: will be paused`),
    '',
  ].join('\n')

const RESTORE_HOLD_NOTICE = `Repair, catch-up, certificate renewal and pruning are off until an admin confirms the restore.
When the hosts have reconnected, see how they differ from the backup: drover recovery
`

const swapIn = async (
  staged: string,
  rollbackCopy: string,
  target: DatabaseCommandContext,
): Promise<Replaced> => {
  const { dataDir, nativeBinding } = target
  const { database } = dataDir
  const url = readDatabaseUrl(dataDir)
  if (url !== undefined) return replacePostgresData(staged, { url, rollbackCopy }, target)
  const wasThere = existsSync(database)
  return { wasThere, hasEpoch: swapInDatabaseBackup(staged, { database, kept: rollbackCopy, nativeBinding }) }
}

const replaceDatabase = async (
  staged: string,
  target: DatabaseCommandContext,
  {
    terminal,
    service,
  }: { readonly terminal: Dialog; readonly service: ReturnType<typeof coordinatorServiceState> },
): Promise<void> => {
  const { dataDir, now } = target
  const { root, database } = dataDir
  const rollbackCopy = `${database}.before-restore-${new Date(now).toISOString().replaceAll(/[:.]/g, '-')}`
  if (service === 'running') controlService('stop')
  let unlock = (): void => undefined
  try {
    assertNotInUse(database)
    unlock = lockDataDir(target)
    const { wasThere, hasEpoch } = await runAsOwnerOfAsync(root, () => swapIn(staged, rollbackCopy, target))
    terminal.out(
      `The database has been restored.\n${wasThere ? `The previous one is now ${rollbackCopy}\n` : ''}`,
    )
    if (!hasEpoch) terminal.out('If hosts refuse orders, run: drover-coordinator promote\n')
  } finally {
    unlock()
    if (service === 'running') controlService('start')
  }
  terminal.out(
    service === 'running'
      ? 'The coordinator is running again.\n'
      : `Next, start the coordinator: ${service === 'stopped' ? 'systemctl start drover-coordinator' : 'drover-coordinator serve'}\n`,
  )
  terminal.out(RESTORE_HOLD_NOTICE)
}
