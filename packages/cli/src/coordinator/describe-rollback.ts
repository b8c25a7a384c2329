// Finds out what a rollback does to the coordinator's database, before the user is asked.
import { shellQuote } from '@drover/protocol'
import { formatUtcMinute } from '@drover/protocol/summary'
import { CliError, nullOnCliError } from '../cli-error.ts'
import type { Io } from '../io.ts'
import type { SshHost } from '../up/check-hosts.ts'
import type { Session } from '../up/session.ts'
import { queryHost } from './read-from-host.ts'
import {
  BACKUPS,
  DATA_DIR,
  findBackupCommand,
  INSTALL_DIR,
  type Versions,
  versionOf,
} from './switch-release.ts'

const MAX_ACTIONS = 10

type DatabaseFacts = {
  readonly isTooNew: boolean
  readonly isOnPostgres: boolean
  /** The backup from before the upgrade. */
  readonly backup: { readonly path: string; readonly at: number } | null
}

/**
 * Only the older release knows what it can read, so it is asked for a backup, for which it opens the
 * database. Released coordinators tell a newer database from other failures only by their message.
 */
const inspectDatabase = async (
  session: Session,
  host: SshHost,
  { from, to }: Versions,
): Promise<DatabaseFacts> => {
  const release = shellQuote(`${INSTALL_DIR}/releases/${to}`)
  const copy = `${DATA_DIR}/rollback-check.db`
  const output = await queryHost(
    session,
    host,
    `${findBackupCommand(from)}
[ ! -f ${DATA_DIR}/database.json ] || echo postgresql
cd / && DROVER_HOME=${DATA_DIR} runuser -u drover -- ${release}/node ${release}/coordinator.mjs backup ${copy} 2>&1
rm -f ${copy}`,
  )
  const [path, time = ''] = /^\/.*\/before-.*-(\d{8}T\d{6}Z)\.db$/m.exec(output) ?? []
  const at = Date.parse(time.replace(/^(\d{4})(\d\d)(\d\dT\d\d)(\d\d)/, '$1-$2-$3:$4:'))
  return {
    isTooNew: output.includes('written by a newer version'),
    isOnPostgres: /^postgresql$/m.test(output),
    backup: path === undefined ? null : { path, at },
  }
}

/** Returns nothing if the coordinator doesn't answer, which may be the reason for the rollback. */
const listActionsSince = async (io: Io, since: number): Promise<readonly string[]> => {
  const log = await io
    .client()
    .call('audit.log', { query: { by: 'people' } })
    .catch(nullOnCliError)
  const actions = (log?.entries ?? [])
    .filter(({ at, refused }) => at >= since && refused === null)
    .map(({ at, who, text }) => `${formatUtcMinute(at)}  ${who ?? 'Drover'}: ${text}`)
  return actions.length > MAX_ACTIONS ? [...actions.slice(0, MAX_ACTIONS), 'and earlier ones'] : actions
}

/** Returns the rollback's step for the database. Throws if the older release would be left without one. */
export const describeDatabaseRollback = async (
  session: Session,
  host: SshHost,
  versions: Versions,
): Promise<string> => {
  const { isTooNew, isOnPostgres, backup } = await inspectDatabase(session, host, versions)
  const older = versionOf(versions.to)
  if (backup === null) {
    if (!isTooNew) return 'keep its database'
    throw new CliError(
      3,
      `${older} can't read the database, and the backup from before the upgrade is missing`,
      {
        remedy: `Nothing was changed. Put before-${versions.from}-TIME.db back into ${BACKUPS} on ${host.label}, then run: ${session.commandLine}`,
      },
    )
  }
  const restore = `restore the backup of ${formatUtcMinute(backup.at)} UTC, from before the upgrade`
  if (!isTooNew)
    return `keep its database; only if ${older} doesn't start on it, ${restore}, and discard every later change`
  if (isOnPostgres)
    throw new CliError(3, `${older} can't read the PostgreSQL database, or restore a backup into it`, {
      remedy: `Nothing was changed. Give ${older} an empty database, and restore ${backup.path} into it: see "Upgrade the coordinators" in docs/guides/postgresql.md`,
    })
  const actions = await listActionsSince(session.progress.io, backup.at)
  return [
    `${restore}, because ${older} can't read the current database`,
    `This DISCARDS every later change to specs, hosts, secrets, tokens and settings${actions.length > 0 ? '. Since then:' : '.'}`,
    ...actions.map((action) => `  ${action}`),
    `A copy of the current database stays in ${BACKUPS}.`,
  ].join('\n    ')
}
