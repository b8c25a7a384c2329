import { readFile, stat } from 'node:fs/promises'
import { join, relative } from 'node:path'
import type { Context } from '../../fleet/context.ts'
import type { LocalArchive } from './local-archives.ts'
import { readRecipients } from '../../store/backups/recovery-keys.ts'
import { streamFile, writeArchive } from './archive-files.ts'
import { type ArchiveFile, smallArchiveFile } from './tar-stream.ts'
import { repositoryPasswordOf } from '../../hosts/orders/secrets/repository-keys.ts'
import { readSettingOrDefault } from '../../store/settings.ts'

/**
 * The files in a backup of the coordinator, after RESTORE.txt. Each has the path that it has in the data
 * directory, and a file that doesn't exist there is left out. The audit log is part of the database.
 */
export const COORDINATOR_ARCHIVE_FILES = [
  'config.json',
  'proxy.env',
  'removed',
  'keys/coordinator.key',
  'keys/next.key',
  'keys/kek',
  'keys/succession',
  'keys/tls.key',
  'keys/tls.crt',
  'drover.db',
] as const

const OPTIONAL_FILES: readonly string[] = ['proxy.env', 'removed', 'keys/next.key', 'keys/succession']

/** The files that are copied as they are. The database needs a consistent copy. */
export const COORDINATOR_SMALL_FILES = COORDINATOR_ARCHIVE_FILES.filter((path) => path !== 'drover.db')

type Deps = Pick<Context, 'db' | 'keys' | 'dataDir' | 'epoch' | 'version' | 'now' | 'settings'> & {
  readonly log: { readonly warn: (fields: object, text: string) => void }
}

const HOME = '/var/lib/drover-coordinator'

/** Returns the text of RESTORE.txt. Its indented lines, in order, form a shell script. */
const instructionsOf = ({ version, settings, now }: Deps): string => `Restore the Drover coordinator by hand

This is its state at ${new Date(now()).toISOString()}: keys, settings, and the database with the audit log.
Whoever has these files controls all its hosts. The backups of the clusters are separate files.

"drover-coordinator restore --recovery-key-file FILE --from FOLDER" does the following for you, also at a new address.

Make sure that the old coordinator stays off. Install Drover ${version} or newer on a machine that hosts
reach at ${settings.advertise.join(' or ')}, but don't initialise it.
Then run as root, in the folder where you unpacked the backup:

    mkdir -p ${HOME} &&
    mkdir -m 700 ${HOME}/keys &&
    install -m 600 keys/* ${HOME}/keys &&
    find . -maxdepth 1 \\( -name config.json -o -name proxy.env -o -name removed \\) -exec cp -p {} ${HOME} \\; &&
    install -d -m 700 ${HOME} ${HOME}/backups ${HOME}/artifacts &&
    chown -R drover:drover ${HOME} &&
    drover-coordinator restore drover.db --yes &&
    systemctl start drover-coordinator &&
    drover-coordinator recover | drover login

When the hosts have reconnected, "drover recovery" shows how they differ from this backup.
`

const readSmallFile = async ({ dataDir, log }: Deps, path: string): Promise<readonly ArchiveFile[]> => {
  try {
    return [smallArchiveFile(path, await readFile(join(dataDir.root, path)))]
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    // systemd reads proxy.env as root, so the file may be unreadable for the coordinator's user.
    const isDenied = code === 'EACCES' && path === 'proxy.env'
    if (isDenied) log.warn({}, `${path} isn't backed up, because the coordinator's user can't read it`)
    if (isDenied || (code === 'ENOENT' && OPTIONAL_FILES.includes(path))) return []
    throw error
  }
}

/**
 * Lets plain restic open the volume backups. A restore doesn't need the file, because the passwords are
 * derived.
 */
const listVolumePasswords = async ({ db, keys }: Deps): Promise<readonly ArchiveFile[]> => {
  const lines = Object.entries(await readSettingOrDefault(db, 'volume-repositories')).map(
    ([uid, { name }]) => `${name} ${repositoryPasswordOf(keys.kek, uid)}\n`,
  )
  return lines.length === 0 ? [] : [smallArchiveFile('volume-passwords', lines.join(''))]
}

/** `database` is the path of a copy that is marked as a backup. `stagedKey` is stored as the next signing key. */
type Contents = { readonly database: string; readonly stagedKey: string | null }

export const writeCoordinatorArchive = async (
  context: Deps,
  { database, stagedKey }: Contents,
): Promise<LocalArchive> => {
  const { dataDir, epoch, version, keys } = context
  const files = [
    smallArchiveFile('RESTORE.txt', instructionsOf(context)),
    ...(await listVolumePasswords(context)),
  ]
  for (const path of COORDINATOR_SMALL_FILES)
    if (stagedKey !== null && path === relative(dataDir.root, dataDir.nextSigning))
      files.push(smallArchiveFile(path, stagedKey))
    else files.push(...(await readSmallFile(context, path)))
  files.push({ path: 'drover.db', size: (await stat(database)).size, data: streamFile(database) })
  const recipients = await readRecipients(context.db)
  const about = { epoch, drover: version, createdAt: context.now(), recipients, cluster: null, files }
  return writeArchive(dataDir.coordinatorBackups, about, keys)
}
