import {
  DroverError,
  ETCD_PORTS,
  k3sUnitFileOf,
  k3sUnitOf,
  renderK3sConfig,
  sqliteRollbackPath,
} from '@drover/protocol'
import * as z from 'zod'
import { isRunningK3sUpToDate } from '../../core/k3s/install/markers.ts'
import { hasDroverHeader } from '../../core/k3s/install/unit.ts'
import { describeSpaceShortage, MIB } from '../../core/disk-space.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { DATASTORE_PATHS, readDatastoresOnDisk, sqliteBytes } from '../../host/read/datastore.ts'
import {
  HOST_PATHS,
  readInstalledK3sState,
  readK3sStartRecord,
  unitFileOf,
} from '../../host/read/k3s-markers.ts'
import { readOpenPorts } from '../../host/read/network.ts'
import { type AbsolutePath, absolutePath } from '../../host/path.ts'
import { isUnitRunning, isUnitStopped } from '../../host/units.ts'
import { poll } from '../../host/poll.ts'
import { matchClaim } from '../preconditions/claim.ts'
import {
  disableAutoStart,
  isAutoStartDisabled,
  type MigrationCounts,
  restoreAutoStart,
  verifyMigratedObjects,
  waitForEtcdMigration,
} from '../etcd/migration.ts'
import {
  beginMigrationBackup,
  finishMigrationBackup,
  hasMigrationBackup,
  isMigrationBackupStarted,
  migrationBackupDbPath,
  removeMigrationBackup,
  restoreMigrationBackup,
} from '../etcd/migration-backup.ts'
import { k3sNotReadyReason } from './wait-until-stable.ts'
import { restoreFiles, SavedFilesSchema, saveFiles } from '../shared/rollback-copies.ts'
import { startK3sIfNeeded } from './start-k3s.ts'
import {
  blocked,
  type BlockedCheck,
  type StepCheckResult,
  type StepContext,
  type StepModule,
} from '../shared/step.ts'

type Context = StepContext<'k3s.to-etcd'>

const UNIT = k3sUnitOf('server')
/** Space that etcd preallocates for its log, plus a margin that stays free. */
const RESERVE_BYTES = 256 * MIB

const backupDirOf = ({ params }: Context): AbsolutePath =>
  absolutePath(sqliteRollbackPath(params.incarnation))

const checkHost = async (host: HostReader, { params, order }: Context): Promise<BlockedCheck | null> => {
  const claim = await matchClaim(host, params)
  if (typeof claim === 'string') return blocked('order.claim', claim)
  if (claim.seed !== order.audience) return blocked('k3s.seed', `the first server is ${claim.seed}`)
  if (params.config['cluster-init'] !== true)
    return blocked('k3s.to-etcd', "these aren't the settings of a server that starts an etcd cluster")
  const unit = await host.files.text(unitFileOf('server'))
  if (unit === null) return blocked('k3s.to-etcd', "this host isn't a server")
  return hasDroverHeader(unit)
    ? null
    : blocked('k3s.foreign', `${k3sUnitFileOf('server')} wasn't written by Drover`)
}

/** Checks that there is space for the backup, the etcd database and its log, and that etcd's ports are free. */
const checkSpaceAndPorts = async (host: HostReader): Promise<BlockedCheck | null> => {
  const space = describeSpaceShortage(DATASTORE_PATHS.folder, {
    free: await host.files.freeBytes(DATASTORE_PATHS.folder),
    need: 3 * (await sqliteBytes(host)) + RESERVE_BYTES,
  })
  if (space !== null) return blocked('step.space', `${space}; k3s wasn't stopped`)
  const open = await readOpenPorts(host)
  const usedPort = Object.values(ETCD_PORTS).find((port) => open.has(port))
  return usedPort === undefined
    ? null
    : blocked('k3s.port', `tcp/${String(usedPort)}, which etcd needs, is in use; k3s wasn't stopped`)
}

const hasSettings = async (host: HostReader, { params }: Context): Promise<boolean> =>
  (await host.files.text(HOST_PATHS.dropIn)) === renderK3sConfig(params.config)

/** True if k3s is running with the etcd settings. A migration it has started is then allowed to finish. */
const runsOnEtcd = async (host: HostReader, context: Context): Promise<boolean> =>
  (await hasSettings(host, context)) &&
  isUnitRunning(await host.units.state(UNIT)) &&
  isRunningK3sUpToDate(await readK3sStartRecord(host), await readInstalledK3sState(host, 'server'))

const isMigrated = async (host: HostReader): Promise<boolean> => {
  const { sqlite, etcd, migrated } = await readDatastoresOnDisk(host)
  return !sqlite && etcd && migrated
}

const isDone = async (host: HostReader, context: Context): Promise<boolean> => {
  const unit = await host.units.state(UNIT)
  return (
    (await isMigrated(host)) &&
    (await runsOnEtcd(host, context)) &&
    unit.active === 'active' &&
    unit.enabled &&
    !(await isAutoStartDisabled(host))
  )
}

const check = async (host: HostReader, context: Context): Promise<StepCheckResult> => {
  const blocker = await checkHost(host, context)
  if (blocker !== null) return blocker
  if (await isDone(host, context))
    return { is: 'satisfied', message: 'its data is in etcd, and it is running with these settings' }
  if ((await isMigrationBackupStarted(host, backupDirOf(context))) || (await isMigrated(host)))
    return { is: 'partial', message: 'it was started but not finished' }
  const { sqlite, etcd } = await readDatastoresOnDisk(host)
  if (etcd)
    return blocked(
      'k3s.to-etcd',
      sqlite
        ? `${DATASTORE_PATHS.wal} and ${DATASTORE_PATHS.sqlite} both exist, but Drover has no rollback copy`
        : 'its datastore is etcd and has never been SQLite',
    )
  if (!sqlite) return blocked('k3s.to-etcd', `there is no ${DATASTORE_PATHS.sqlite}`)
  return (await checkSpaceAndPorts(host)) ?? { is: 'needed', message: 'its data is in SQLite' }
}

const stop = async (host: HostWriter): Promise<void> => {
  if (!isUnitStopped(await host.units.state(UNIT))) await host.units.stop(UNIT)
}

/**
 * True if the migration has begun to change the datastore: etcd data exists or the SQLite file is gone. Only
 * the backup is then known to be complete.
 */
const isTouched = async (host: HostReader): Promise<boolean> =>
  (await host.files.has(DATASTORE_PATHS.member)) || !(await host.files.has(DATASTORE_PATHS.sqlite))

/** Leaves k3s stopped on SQLite, with a complete backup next to the datastore. */
const stopAndBackUp = async (host: HostWriter, context: Context): Promise<void> => {
  const backupDir = backupDirOf(context)
  const needsRestore = await isTouched(host)
  if (!needsRestore) await beginMigrationBackup(host, backupDir)
  context.reportProgress('stopping k3s')
  await stop(host)
  context.reportProgress(
    needsRestore
      ? 'an earlier attempt was interrupted: restoring the rollback copy'
      : `copying the datastore to ${backupDir}`,
  )
  await (needsRestore ? restoreMigrationBackup(host, backupDir) : finishMigrationBackup(host, backupDir))
}

const ReceiptSchema = z.strictObject({ seconds: z.int() })

const apply = async (host: HostWriter, context: Context): Promise<{ seconds: number }> => {
  const began = context.elapsed()
  await disableAutoStart(host)
  if (!(await isMigrated(host)) && !(await runsOnEtcd(host, context))) await stopAndBackUp(host, context)
  // The settings that trigger the migration at the next start are written last.
  if (!(await hasSettings(host, context)))
    await host.files.write(HOST_PATHS.dropIn, renderK3sConfig(context.params.config), 0o600)
  await startK3sIfNeeded(host, { role: 'server', order: context.order.id })
  await waitForEtcdMigration(host, context)
  await restoreAutoStart(host, true)
  return { seconds: Math.round((context.elapsed() - began) / 1000) }
}

const MAX_POLLS = 120

/** Checks that etcd has the objects in the SQLite backup. Returns zero counts if the backup was deleted. */
const compareWithBackup = async (host: HostReader, backupDir: AbsolutePath): Promise<MigrationCounts> =>
  (await hasMigrationBackup(host, backupDir))
    ? verifyMigratedObjects(host, await host.sqlite.objectKeys(migrationBackupDbPath(backupDir)))
    : { objects: 0, resources: 0 }

const verify: StepModule<'k3s.to-etcd'>['verify'] = async (host, context, receipt) => {
  const reason = await poll(
    host,
    { intervalMs: 500, retries: MAX_POLLS, signal: context.signal, until: (last) => last === null },
    async () => {
      const notReady = await k3sNotReadyReason(host, { role: 'server', datastore: 'etcd' })
      if (notReady !== null) context.reportProgress(notReady)
      return notReady
    },
  )
  if (reason !== null) throw new DroverError('k3s.to-etcd', `it isn't coming up on etcd: ${reason}`)
  if (!(await isMigrated(host)))
    throw new DroverError(
      'k3s.to-etcd',
      `${DATASTORE_PATHS.migrated} doesn't exist: k3s hasn't moved all objects`,
    )
  context.reportProgress('comparing object counts')
  const backupDir = backupDirOf(context)
  return {
    ...ReceiptSchema.parse(receipt ?? { seconds: 0 }),
    ...(await compareWithBackup(host, backupDir)),
    copy: backupDir,
  }
}

const NotesSchema = z.strictObject({
  active: z.boolean(),
  enabled: z.boolean(),
  started: z.string().nullable(),
  settings: SavedFilesSchema,
})
type Notes = z.infer<typeof NotesSchema>

const MAX_UNDO_POLLS = 90

const startAgain = async (host: HostWriter, context: Context): Promise<void> => {
  context.reportProgress('starting k3s again on SQLite')
  await host.units.start(UNIT)
  await host.pause(1000)
  const reason = await poll(
    host,
    { intervalMs: 1000, retries: MAX_UNDO_POLLS - 1, until: (last) => last === null },
    () => k3sNotReadyReason(host, { role: 'server', datastore: 'sqlite' }),
  )
  if (reason !== null)
    throw new DroverError(
      'k3s.to-etcd',
      `k3s isn't coming back up on SQLite: ${reason}; the rollback copy is in ${backupDirOf(context)}`,
    )
}

/**
 * Restores the SQLite database, the settings and Drover's record of k3s's last start. If k3s was never
 * stopped, it keeps running undisturbed.
 */
const rollBack = async (host: HostWriter, context: Context, before: Notes): Promise<void> => {
  if ((await isTouched(host)) || (await hasSettings(host, context))) {
    await stop(host)
    if (await isTouched(host)) await restoreMigrationBackup(host, backupDirOf(context))
    else await host.files.removeTree(DATASTORE_PATHS.etcd)
    await restoreFiles(host, before.settings)
    if (before.started === null) await host.files.remove(HOST_PATHS.started)
    else await host.files.write(HOST_PATHS.started, before.started, 0o644)
  }
  await restoreAutoStart(host, before.enabled)
  if (before.active && !isUnitRunning(await host.units.state(UNIT))) await startAgain(host, context)
  await removeMigrationBackup(host, backupDirOf(context))
}

/**
 * Migrates a server from SQLite to etcd. k3s only starts on etcd once a complete backup exists, and is rolled
 * back to it if it doesn't come up.
 */
export const k3sToEtcdStep: StepModule<'k3s.to-etcd'> = {
  check,
  note: async (host, context) => {
    const unit = await host.units.state(UNIT)
    const settings = await saveFiles(host, context.order, [HOST_PATHS.dropIn])
    return {
      active: isUnitRunning(unit),
      enabled: unit.enabled,
      started: await host.files.text(HOST_PATHS.started),
      settings,
    }
  },
  apply,
  verify,
  undo: (host, context, notes) => rollBack(host, context, NotesSchema.parse(notes)),
}
