import { existsSync, mkdirSync, readFileSync } from 'node:fs'
import { writeFileDurably } from '@drover/protocol/node'
import { checkKek, syncSmallFiles, WrongKekError } from '../../../failover/shared-files/small-files.ts'
import { coordinatorIdOf } from '../../../failover/standby/known-coordinators.ts'
import { writeDatabaseUrl } from '../../../store/database-url.ts'
import type { Db } from '../../../store/db.ts'
import { readCoordinators } from '../../../store/postgres/coordinators.ts'
import { connectPostgres } from '../../../store/postgres/open.ts'
import { parsePostgresUrl } from '../../../store/postgres/parse-url.ts'
import { type DataDir, initDataDir, readSettings, type Settings } from '../../../system/data-dir.ts'
import { type ARGUMENT_PARSERS, refuseCommand } from '../arguments.ts'
import { runAsOwnerOfAsync } from '../data-dir-access.ts'
import { type DatabaseCommandContext, settingsFrom } from '../init.ts'
import { controlService, coordinatorServiceState } from '../service.ts'
import { askDatabaseUrl, askKek, type SecretSources } from './read-secrets.ts'

type Deps = DatabaseCommandContext & SecretSources & { readonly out: (text: string) => void }
type Standby = {
  readonly url: string
  readonly kek: string
  readonly kekName: string
  readonly settings: Settings
}

const RECENT_MS = 10_000

const refuseEmpty = (url: string): never =>
  refuseCommand(
    `PostgreSQL at ${parsePostgresUrl(url).label} has no installation to stand by for. Nothing was changed.\nCheck the database URL. To move an installation there, run this on its coordinator: sudo drover-coordinator migrate`,
  )

const refuseOtherInstallation = ({ root }: DataDir): never =>
  refuseCommand(
    `${root} has the data of another coordinator. Nothing was changed.\nTo move that one to PostgreSQL: sudo drover-coordinator migrate\nTo delete it: sudo drover-coordinator install --uninstall --purge, and then install again.`,
  )

const checkDatabase = async (
  db: Db,
  home: DataDir,
  { url, kek, kekName, settings }: Standby,
): Promise<void> => {
  const verdict = await checkKek(db, Buffer.from(kek, 'hex'))
  if (verdict === 'none') refuseEmpty(url)
  if (verdict === 'wrong') throw new WrongKekError(kekName)
  const id = coordinatorIdOf(settings)
  if (existsSync(home.settings) && coordinatorIdOf(readSettings(home)) === id) return
  const twin = (await readCoordinators(db)).find((one) => one.id === id && one.ageMs < RECENT_MS)
  if (twin !== undefined)
    refuseCommand(
      `the coordinator on ${twin.name} already advertises ${twin.urls.join(', ')}. Nothing was changed.\nAdd this machine's own address: --advertise https://ADDRESS:8443`,
    )
}

const setUp = async (home: DataDir, standby: Standby): Promise<void> => {
  const { url, kek, settings } = standby
  const beforeMigration = async (): Promise<void> =>
    refuseCommand(
      'the installation has an older version of Drover. Nothing was changed. Install that version here, or upgrade it first.',
    )
  await using opened = await connectPostgres(url, { beforeMigration })
  const { db } = opened
  await checkDatabase(db, home, standby)
  if (
    existsSync(home.sharedRevisions) &&
    existsSync(home.kek) &&
    readFileSync(home.kek, 'utf8').trim() !== kek
  )
    refuseOtherInstallation(home)
  mkdirSync(home.keys, { recursive: true, mode: 0o700 })
  writeFileDurably(home.kek, kek)
  writeDatabaseUrl(home, url)
  await initDataDir(home, settings)
  await syncSmallFiles(db, home, 'standby')
}

const startService = ({ root }: DataDir): string => {
  const service = coordinatorServiceState(root)
  if (service === 'none') return 'Start it: drover-coordinator serve'
  if (service === 'running' || process.getuid?.() !== 0)
    return 'To use these settings: sudo systemctl restart drover-coordinator'
  controlService('enable')
  controlService('start')
  return 'It is running, and copies the artifacts and backups now.'
}

/** `standby`: sets this machine up as another coordinator of an installation on PostgreSQL. Safe to repeat. */
export const runStandbyCommand = async (
  { advertise, listen, urlFile, kekFile }: ReturnType<(typeof ARGUMENT_PARSERS)['standby']>,
  deps: Deps,
): Promise<void> => {
  const { dataDir } = deps
  const settings = settingsFrom(advertise, listen)
  if (existsSync(dataDir.database)) refuseOtherInstallation(dataDir)
  const url = await askDatabaseUrl(urlFile, deps)
  const source = kekFile ?? (existsSync(dataDir.kek) ? dataDir.kek : undefined)
  const kek = await askKek(source, deps)
  const kekName = source === undefined || source === '-' ? 'that key' : source
  mkdirSync(dataDir.root, { recursive: true, mode: 0o700 })
  await runAsOwnerOfAsync(dataDir.root, () => setUp(dataDir, { url, kek, kekName, settings }))
  deps.out(`This machine is set up as a standby at ${settings.advertise.join(', ')}.
${startService(dataDir)}
Hosts must be able to reach that address. To see all coordinators: drover get coordinators
`)
}
