import { existsSync, mkdirSync } from 'node:fs'
import { HOST_COPY_LAYOUT } from '@drover/protocol'
import {
  presentEpochStatement,
  signEpochStatement,
  toVerifyKey,
  verifyEpochStatement,
} from '@drover/protocol/node'
import type { RecoveryKey } from '../../backups/archives/archive-keys.ts'
import { archiveFolderOf } from '../../backups/snapshots/backup-folders.ts'
import {
  localUrlsOf,
  type Network,
  settingsForRehearsal,
  settingsForThisMachine,
} from './recovery/choose-address.ts'
import {
  type Candidate,
  copyClusterBackups,
  possiblyNewerThan,
  useFirstIntact,
  type VerifiedBackups,
  verifyBackups,
} from './recovery/choose-backups.ts'
import { hasData, removeStagingDir, stagingDirOf, switchToStagedData } from './recovery/data-dir-switch.ts'
import { formatBackupList, formatRecoveryPlan, type RecoveryPlan } from './recovery/describe-backups.ts'
import { type LocalAgent, openFirewallPort } from './recovery/local-agent.ts'
import { readRecoveryKey, trustedKeysOf } from './recovery/read-key.ts'
import { offerClusterRestores, reportRecovery } from './recovery/report-recovery.ts'
import { prepareStagedData, unpackCoordinatorBackup } from './recovery/stage-coordinator.ts'
import { databaseSettingsFileOf, databaseUrlFromEnv } from '../../store/database-url.ts'
import { lockFileOf, tryLock } from '../../store/sqlite/open-lock.ts'
import { inspectDatabaseBackup } from '../../store/sqlite/restore-database.ts'
import { type CoordinatorKeys, readKeys, readSettings } from '../../system/data-dir.ts'
import { findBackupsInTarget } from '../../backups/targets/find-backups.ts'
import { type RecoveryArguments, refuseCommand } from './arguments.ts'
import type { DatabaseCommandContext, InitOutput } from './init.ts'
import { lockDataDir } from './data-dir-access.ts'
import { confirm, type Terminal } from './prompt.ts'
import { controlService, coordinatorServiceState } from './service.ts'
import type { UnreadableFile } from '../../backups/targets/target-store.ts'

const TIMEOUT_MS = 3_000

/**
 * Looks for a running coordinator that has these keys. The probe presents the lowest epoch, so it has no
 * effect on the coordinator that answers.
 */
const findRunningCoordinator = async (
  urls: readonly string[],
  keys: CoordinatorKeys,
): Promise<{ readonly url: string; readonly epoch: number } | null> => {
  const key = toVerifyKey(keys.signing.publicKey)
  const probe = signEpochStatement({ epoch: 1, endpoints: [...urls] }, keys)
  const answers = await Promise.all(
    urls.map(async (url) => {
      const options = { proxies: null, signal: AbortSignal.timeout(TIMEOUT_MS) }
      const answer = await presentEpochStatement(new URL(url), probe, options)
      const statement = answer === null || key === null ? null : verifyEpochStatement(answer, key)
      return statement === null ? [] : [{ url, epoch: statement.epoch }]
    }),
  )
  return answers.flat()[0] ?? null
}

/** `release` is the folder of this program. */
export type RecoveryContext = DatabaseCommandContext & {
  readonly terminal: Terminal
  readonly release: string
  readonly agent: LocalAgent
  readonly network: Network
  readonly env: Readonly<Record<string, string | undefined>>
}

type FoundBackups = VerifiedBackups & { readonly unreadable: readonly UnreadableFile[] }

type Recovery = RecoveryContext & {
  readonly args: RecoveryArguments
  readonly key: RecoveryKey
  readonly backups: FoundBackups
  readonly service: ReturnType<typeof coordinatorServiceState>
}

const NOTHING_CHANGED = 'Nothing was changed.'
const OTHER_SOURCES = 'Run this on another host that holds backups, or add --from with a bucket or folder.'

const findBackups = async (
  args: RecoveryArguments,
  key: RecoveryKey,
  { agent, env, terminal }: RecoveryContext,
): Promise<FoundBackups> => {
  const trusted = trustedKeysOf(args.coordinatorKey, key, agent)
  const url = args.from ?? HOST_COPY_LAYOUT.copies
  if (args.from === undefined && !existsSync(url))
    refuseCommand(`this machine holds no backups in ${url}. ${OTHER_SOURCES}`)
  if (!url.startsWith('s3://') && !existsSync(url))
    refuseCommand(`there is no folder ${url}. --from takes a folder or s3://BUCKET/PREFIX`)
  const unreadable: UnreadableFile[] = []
  const found = await findBackupsInTarget(
    { ...args.target, url, env },
    new AbortController().signal,
    (file) => unreadable.push(file),
  )
  for (const { path, reason } of unreadable) terminal.out(`Skipping ${JSON.stringify(path)}: ${reason}.\n`)
  const backups = verifyBackups(found, trusted)
  for (const line of backups.rejected) terminal.out(`${line}\n`)
  if (backups.coordinator.length === 0)
    refuseCommand(
      `${url} has no ${unreadable.length > 0 ? 'readable ' : ''}backup of the coordinator that this key belongs to. ${OTHER_SOURCES}`,
    )
  return { ...backups, unreadable }
}

const stageNewestBackup = async ({ args, key, backups, dataDir, terminal }: Recovery): Promise<Candidate> => {
  const wanted = backups.coordinator.filter(({ manifest }) => (args.backup ?? manifest.id) === manifest.id)
  if (wanted.length === 0)
    refuseCommand(`there is no backup ${String(args.backup)} of the coordinator. Add --list to see the ids.`)
  const recipients = new Set(wanted.flatMap(({ manifest }) => manifest.recipients))
  if (!key.recipients.some((one) => recipients.has(one)))
    refuseCommand(
      recipients.size === 0
        ? `the backups were made before there was a recovery key. ${OTHER_SOURCES}`
        : `this recovery key (${key.recipients.join(', ')}) doesn't open the backups. They need the one with the public key ${[...recipients].join(' or ')}.`,
    )
  const unpack = (backup: Candidate): Promise<void> =>
    unpackCoordinatorBackup(dataDir, backup, key.identities)
  return (
    (await useFirstIntact(wanted, unpack, terminal.out)) ??
    refuseCommand(`no backup of the coordinator is intact. ${NOTHING_CHANGED} ${OTHER_SOURCES}`)
  )
}

const planRecovery = async (recovery: Recovery): Promise<RecoveryPlan> => {
  const { args, backups, dataDir, nativeBinding, network } = recovery
  const { manifest } = await stageNewestBackup(recovery)
  const staged = stagingDirOf(dataDir)
  const contents = inspectDatabaseBackup(staged.database, { name: `backup ${manifest.id}`, nativeBinding })
  // A cluster that the database lacks was either deleted before the backup, or created after it.
  const clusterBackups = backups.clusters.filter(
    ({ manifest: { installation, cluster } }) =>
      installation === manifest.installation &&
      cluster !== null &&
      (contents.clusters.includes(cluster.snapshot.cluster) || cluster.snapshot.at > manifest.createdAt),
  )
  const old = readSettings(staged)
  const settings = args.isRehearsal
    ? settingsForRehearsal(old)
    : await settingsForThisMachine(old, args.advertise, network)
  return { manifest, contents, clusterBackups, old, settings }
}

/** Refuses to replace a coordinator that still runs elsewhere. With --take-over, returns its epoch instead. */
const checkOldCoordinator = async (recovery: Recovery, { old }: RecoveryPlan): Promise<number> => {
  const { args, dataDir, service, network, terminal } = recovery
  if (args.isRehearsal) return 0
  const own = service === 'running' ? await localUrlsOf(old.advertise, network) : []
  const urls = old.advertise.filter((url) => !own.includes(url))
  const running = await findRunningCoordinator(urls, await readKeys(stagingDirOf(dataDir)))
  if (running === null) return 0
  if (!args.takeOver)
    refuseCommand(
      `the old coordinator is still running at ${running.url}, and may have newer data. ${NOTHING_CHANGED}
To move it, stop it and run there: sudo drover-coordinator export FOLDER
To replace it with this backup anyway, add --take-over.`,
    )
  terminal.out(`The old coordinator at ${running.url} is still running. It stops when this one starts.\n`)
  return running.epoch
}

const replaceData = (recovery: Recovery): void => {
  const { dataDir, service, terminal, now } = recovery
  if (service === 'running') controlService('stop')
  const unlock = lockDataDir(recovery)
  try {
    const previous = switchToStagedData(dataDir, now)
    terminal.out(`The coordinator's data is restored to ${dataDir.root}.\n`)
    if (previous !== null) terminal.out(`The previous data is now in ${previous}\n`)
  } finally {
    unlock()
  }
}

/** `isReachable` is false if no host can find the coordinator without being given its address. */
type RestoredCoordinator = {
  readonly login: InitOutput
  readonly port: number
  readonly isReachable: boolean
}

/** Stages, verifies and confirms everything before it changes anything. Returns null if the user declines. */
const restoreData = async (recovery: Recovery): Promise<RestoredCoordinator | null> => {
  const { args, agent, backups, dataDir, terminal, now } = recovery
  const plan = await planRecovery(recovery)
  terminal.out(formatRecoveryPlan(plan, now))
  const newer = args.backup === undefined ? possiblyNewerThan(plan.manifest, backups.unreadable) : []
  if (newer.length > 0)
    terminal.out(`This may not be the newest backup, because ${JSON.stringify(newer[0])} can't be read.\n`)
  const runningEpoch = await checkOldCoordinator(recovery, plan)
  if (hasData(dataDir)) terminal.out(`${dataDir.root} already has data. It will be set aside and kept.\n`)
  if (existsSync(databaseSettingsFileOf(dataDir))) terminal.out(ON_SQLITE_AFTERWARDS)
  if (!args.yes && !(await confirm(terminal, 'Restore the coordinator on this machine?'))) return null
  await copyClusterBackups(plan.clusterBackups, {
    folderOf: (manifest) => archiveFolderOf(stagingDirOf(dataDir), manifest),
    out: terminal.out,
    now,
  })
  const highestEpoch = [...backups.coordinator, ...backups.clusters].reduce(
    (max, { manifest }) => Math.max(max, manifest.epoch),
    Math.max(agent.highestEpoch, runningEpoch),
  )
  const takeover = { highestEpoch, previousUrls: plan.old.advertise, now, isRehearsal: args.isRehearsal }
  const login = await prepareStagedData(recovery, plan.settings, takeover)
  replaceData(recovery)
  const keepsAddress = plan.settings.advertise.some((url) => plan.old.advertise.includes(url))
  return {
    login,
    port: plan.settings.listen.port,
    isReachable: keepsAddress || agent.coordinatorKey !== null,
  }
}

/** Runs `restoreData` under a file lock, because two concurrent restores would share one staging folder. */
const restoreDataAlone = async (recovery: Recovery): ReturnType<typeof restoreData> => {
  const { dataDir } = recovery
  mkdirSync(dataDir.root, { recursive: true, mode: 0o700 })
  const staging = stagingDirOf(dataDir).root
  const unlock =
    tryLock(staging, recovery) ??
    refuseCommand(`another restore is running, and holds ${lockFileOf(staging)}. ${NOTHING_CHANGED}`)
  try {
    return await restoreData(recovery)
  } finally {
    removeStagingDir(dataDir)
    unlock()
  }
}

/**
 * Throws if DROVER_DATABASE_URL is set. The variable would still be set after the restore, and would point
 * the coordinator at a different database than the restored one.
 */
const assertNoDatabaseUrl = ({ env }: RecoveryContext): void => {
  if (databaseUrlFromEnv(env) !== undefined)
    refuseCommand(
      `DROVER_DATABASE_URL is set, but a coordinator is recovered on SQLite. ${NOTHING_CHANGED}
Unset it, also for the service, and run this again. You can move back to PostgreSQL afterwards.`,
    )
}

const ON_SQLITE_AFTERWARDS = `The recovered coordinator runs on SQLite, and PostgreSQL is left as it is. Stop any standbys for good first.
To roll back the data in PostgreSQL instead: sudo drover-coordinator restore FILE
`

const START_BY_HAND = `Next, start the coordinator: sudo drover-coordinator install
Without a service: drover-coordinator serve
Then log in, and see what is left to do:
  drover-coordinator recover | drover login
  drover recovery --wait
`

/**
 * `restore --recovery-key-file FILE`: rebuilds the coordinator on this machine from its backups. Returns the
 * exit code.
 */
export const restoreCoordinator = async (
  args: RecoveryArguments,
  context: RecoveryContext,
): Promise<number> => {
  const { dataDir, terminal, release, now } = context
  const service = coordinatorServiceState(dataDir.root)
  if (service !== 'none' && process.getuid?.() !== 0) refuseCommand('this needs root: run it again with sudo')
  if (!args.list) assertNoDatabaseUrl(context)
  const key = await readRecoveryKey(args.key, terminal)
  const backups = await findBackups(args, key, context)
  if (args.list) {
    terminal.out(formatBackupList(backups, { recipients: key.recipients, now }))
    return 0
  }
  const restored = await restoreDataAlone({ ...context, args, key, backups, service })
  if (restored === null) return 1
  if (service === 'none') {
    terminal.out(START_BY_HAND)
    return 0
  }
  terminal.out(openFirewallPort(restored.port))
  controlService('enable')
  controlService('start')
  reportRecovery(release, restored, terminal)
  if (!args.yes) await offerClusterRestores(release, terminal)
  return 0
}
