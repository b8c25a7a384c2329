import {
  existsSync,
  lchownSync,
  lstatSync,
  readdirSync,
  realpathSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { randomBytes } from 'node:crypto'
import { type ApiRole, completeHttpsUrl, DAY_MS, type LoginResponse } from '@drover/protocol'
import { formatNewRecoveryKey } from '@drover/protocol/backups'
import { formatToken, generateToken } from '@drover/protocol/node'
import { tokenDigest } from '../../api/middleware/authenticate.ts'
import { generateRecoveryKey } from '../../backups/archives/archive-keys.ts'
import {
  type DataDir,
  initDataDir,
  readKeyEncryptionKey,
  readKeys,
  readSettings,
  type Settings,
  SettingsSchema,
} from '../../system/data-dir.ts'
import { openDatabase } from '../startup/open-database.ts'
import { loginDetailsOf } from '../../system/login-details.ts'
import { insertApiToken } from '../../store/auth/api-tokens.ts'
import { readRecoveryKeys } from '../../store/backups/recovery-keys.ts'
import { writeSetting } from '../../store/settings.ts'
import { ADVERTISE_HINT, ARGUMENT_PARSERS, parseListenAddress, refuseCommand } from './arguments.ts'
import { fileErrorText } from '../../system/file-error-text.ts'
import { checkKek, syncSmallFiles } from '../../failover/shared-files/small-files.ts'
import { isEmptyDatabase } from '../../store/copy-database.ts'
import { databaseSettingsFileOf, readDatabaseUrl, writeDatabaseUrl } from '../../store/database-url.ts'
import type { Db } from '../../store/db.ts'
import { connectPostgres } from '../../store/postgres/open.ts'

const assertOwnDatabase = async (db: Db, home: DataDir): Promise<void> => {
  const hasKek = existsSync(home.kek)
  const verdict = await checkKek(db, hasKek ? readKeyEncryptionKey(home) : randomBytes(32))
  if (verdict === 'right') return
  const isEmpty = verdict === 'none' && (await isEmptyDatabase(db))
  if (isEmpty && existsSync(home.sharedRevisions))
    refuseCommand(
      "this coordinator's installation isn't in that database. Nothing was changed. Check the database URL.",
    )
  if (verdict === 'wrong' || (!isEmpty && !hasKek))
    refuseCommand(
      'that database belongs to another installation. Nothing was changed.\nUse an empty one, or join it: sudo drover-coordinator standby --advertise https://ADDRESS:8443',
    )
}

/**
 * Sets up the data directory for `init`, on the database that `given` or the settings select. On PostgreSQL
 * it checks the database first, and then stores the keys there.
 */
const initOnDatabase = async (
  target: DatabaseCommandContext,
  settings: Settings,
  given?: string,
): Promise<void> => {
  const { dataDir } = target
  const url = given ?? readDatabaseUrl(dataDir)
  if (url === undefined) return initDataDir(dataDir, settings)
  if (existsSync(dataDir.database))
    refuseCommand(
      'this coordinator has a SQLite database. Nothing was changed. To move it to PostgreSQL: sudo drover-coordinator migrate',
    )
  await using opened = await (given === undefined ? openDatabase(dataDir, target) : connectPostgres(url))
  const { db } = opened
  await assertOwnDatabase(db, dataDir)
  await initDataDir(dataDir, settings)
  if (given !== undefined || !existsSync(databaseSettingsFileOf(dataDir))) writeDatabaseUrl(dataDir, url)
  await syncSmallFiles(db, dataDir, 'active')
}

const TOKEN_LIFETIME_MS = 365 * DAY_MS

/** The JSON line that `init` prints, with everything a CLI profile needs. The token is shown only once. */
export type InitOutput = Omit<LoginResponse, 'access'>

/** The data directory, SQLite binding and current time, for commands that open the database. */
export type DatabaseCommandContext = {
  readonly dataDir: DataDir
  readonly nativeBinding?: string
  readonly now: number
}

/**
 * Creates any missing folders, keys, certificate and settings, and a new admin API token. Safe to repeat. A
 * new recovery key goes to `show`, not into the output, which is often piped into `drover login`.
 */
export const runInitCommand = async (
  argv: readonly string[],
  target: DatabaseCommandContext & { readonly databaseUrl?: string | undefined },
  show: (text: string) => void = () => undefined,
): Promise<InitOutput> => {
  const { advertise, listen, owner, recoveryKey } = ARGUMENT_PARSERS.init(argv)
  const settings = settingsFrom(advertise, listen)
  await initOnDatabase(target, settings, target.databaseUrl)
  try {
    if (recoveryKey !== null) await ensureRecoveryKey(target, { ...recoveryKey, owner, show })
    return await newApiToken(target, { owner, role: 'admin' })
  } finally {
    chownToDataDirOwner(target.dataDir.root)
  }
}

type NewKeyOptions = {
  readonly file: string | undefined
  readonly owner: string
  readonly show: (text: string) => void
}

const writeKeyFile = (file: string, text: string): void => {
  try {
    writeFileSync(file, text, { flag: 'wx', mode: 0o600, flush: true })
  } catch (error) {
    refuseCommand(
      `no recovery key was created: can't write ${file} (${fileErrorText(error)}). Run this again with a new file, in a folder that the coordinator's user can write to.`,
    )
  }
}

/**
 * Creates a recovery key if there is none. The key file is written before the key is registered, so that a
 * failed write can't leave backups encrypted to a key that nobody has.
 */
const ensureRecoveryKey = async (
  target: DatabaseCommandContext,
  { file, owner, show }: NewKeyOptions,
): Promise<void> => {
  const { signing } = await readKeys(target.dataDir)
  await using opened = await openDatabase(target.dataDir, target)
  const { db } = opened
  if ((await readRecoveryKeys(db)).length > 0) return
  const { recipient, text } = await generateRecoveryKey(signing.publicKey)
  if (file !== undefined) writeKeyFile(file, text)
  await writeSetting(db, { key: 'recovery-keys', value: [{ recipient, addedAt: target.now, by: owner }] })
  show(formatNewRecoveryKey(file === undefined ? { text } : { file }))
}

/** Listens on both IP families if any advertised address is IPv6. */
const defaultListenAddress = (advertise: readonly string[]): string =>
  advertise.some((url) => completeHttpsUrl(url).startsWith('https://[')) ? '[::]:8443' : '0.0.0.0:8443'

export const settingsFrom = (
  advertise: readonly string[],
  listen = defaultListenAddress(advertise),
): Settings => {
  const parsed = SettingsSchema.safeParse({
    version: 1,
    listen: parseListenAddress(listen),
    advertise: advertise.map((url) => completeHttpsUrl(url, parseListenAddress(listen).port)),
  })
  if (parsed.success) return parsed.data
  return refuseCommand(`${ADVERTISE_HINT} (${parsed.error.issues[0]?.message ?? ''})`)
}

/**
 * `recover`: creates a new API token for a user with root access to the coordinator. The role defaults to
 * admin.
 */
export const runRecoverCommand = async (
  argv: readonly string[],
  target: DatabaseCommandContext,
): Promise<InitOutput> => {
  const output = await newApiToken(target, ARGUMENT_PARSERS.recover(argv))
  chownToDataDirOwner(target.dataDir.root)
  return output
}

/** Stores a new API token and returns the login details for the CLI. */
export const newApiToken = async (
  target: DatabaseCommandContext,
  options: { readonly owner: string; readonly role: ApiRole },
): Promise<InitOutput> => {
  const settings = readSettings(target.dataDir)
  const keys = await readKeys(target.dataDir)
  const { db, close } = await openDatabase(target.dataDir, target)
  const token = generateToken('api')
  await insertApiToken(db, {
    id: token.id,
    digest: tokenDigest(token.secret),
    role: options.role,
    owner: options.owner,
    created_at: target.now,
    expires_at: target.now + TOKEN_LIFETIME_MS,
    revoked_at: null,
  })
  await close()
  return { ...loginDetailsOf(settings, keys), token: formatToken(token) }
}

/** When running as root, recursively gives the data directory's files to its owner, the service user. */
export const chownToDataDirOwner = (root: string): void => {
  if (process.getuid?.() !== 0 || !existsSync(root)) return
  chownRecursively(realpathSync(root), statSync(root))
}

/**
 * Changes the owner of a tree without following symlinks. Each folder is changed after its contents, so that
 * the new owner can't modify the folder during the walk.
 */
export const chownRecursively = (
  path: string,
  owner: { readonly uid: number; readonly gid: number },
): void => {
  if (lstatSync(path).isDirectory())
    for (const name of readdirSync(path)) chownRecursively(join(path, name), owner)
  lchownSync(path, owner.uid, owner.gid)
}
