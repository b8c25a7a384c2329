// A database whose files are copied while it runs may not restore. A paused copy or a dump does.
import type { OtherFiles } from '@drover/protocol/inspections'
import { formatSize } from '@drover/protocol/summary'
import type { ClaimRef } from '@drover/protocol/volumes'
import type { BackupRecord } from './backup-record.ts'

/** Returns the database that a backup has copied while it ran, or null. */
export const liveDatabaseOf = (backup: BackupRecord | undefined): string | null =>
  backup?.mode === 'live' ? (backup.database ?? null) : null

export const describeLiveCopy = (database: string): string => `a live copy of ${database} may not restore`

/** If a backup is a live copy because its pause failed, returns the newest earlier one that is consistent. */
export const consistentBackupBefore = <B extends BackupRecord>(
  backup: B | undefined,
  history: readonly B[],
): B | undefined =>
  backup?.mode === 'live' && backup.pause !== undefined
    ? history.slice(history.indexOf(backup) + 1).find(({ mode }) => mode !== 'live')
    : undefined

const PAUSE_OBSTACLES = {
  'too-long': {
    why: 'its pause would have been too long',
    fix: "if the application can bear a longer pause, raise maxPauseSeconds in volumeBackups.databases or in the claim's entry. Otherwise give it the mode dump",
  },
  'no-room': {
    why: "a copy for the pause would leave less than 15% of its host's disk free",
    fix: 'free some space there, or give the claim the mode dump',
  },
  'other-writer': {
    why: "something other than its host's pods wrote to it during the pause",
    fix: 'stop that program, or give the claim the mode dump',
  },
  failed: {
    why: 'its pause failed',
    fix: 'the next backup tries again; if it keeps failing, give the claim the mode dump',
  },
  'old-agent': { why: "its host's Drover agent is too old to pause it", fix: 'run drover upgrade agents' },
} as const

/** Says why a backup that was to be paused is a live copy, or returns null. */
export const explainLiveCopy = (
  backup: BackupRecord | undefined,
): { readonly why: string; readonly fix: string } | null => {
  if (backup?.pause === undefined || !('obstacle' in backup.pause)) return null
  const { obstacle, neededMs, error } = backup.pause
  const detail = neededMs === undefined ? error : `about ${String(Math.ceil(neededMs / 100) / 10)} s`
  const { why, fix } = PAUSE_OBSTACLES[obstacle]
  return { why: detail === undefined ? why : `${why} (${detail})`, fix }
}

/** Names the files that a dump of their volume leaves out, or returns null if none is known. */
export const describeOtherFiles = (files: OtherFiles | undefined): string | null =>
  files === undefined || files.bytes === 0 ? null : `${files.paths.join(', ')} (${formatSize(files.bytes)})`

/** Names the files that a backup has left out because it is a dump. */
export const filesOmittedBy = (backup: BackupRecord | undefined): string | null =>
  backup?.mode === 'dump' ? describeOtherFiles(backup.otherFiles) : null

const POSTGRES_USER = '-U "${POSTGRES_USER:-postgres}"'
const MARIADB_PASSWORD = 'MYSQL_PWD="${MARIADB_ROOT_PASSWORD:-$MYSQL_ROOT_PASSWORD}"'

/**
 * The commands for the official images, by the name that hosts report for the database's files. An image
 * creates its first database on an empty volume, so the dumps drop what they create.
 */
const OFFICIAL_IMAGES: Readonly<Record<string, { image: string; dump: string; restore: string }>> = {
  PostgreSQL: {
    image: 'postgres',
    dump: `pg_dumpall --clean --if-exists ${POSTGRES_USER}`,
    restore: `psql -q -d postgres ${POSTGRES_USER}`,
  },
  'MySQL or MariaDB': {
    image: 'mariadb',
    dump: `${MARIADB_PASSWORD} mariadb-dump -u root --all-databases --single-transaction --routines --events --flush-privileges`,
    restore: `${MARIADB_PASSWORD} mariadb -u root`,
  },
}

/**
 * Returns the entries of `volumeBackups.claims` that dump these claims, as YAML, or null for another
 * database.
 */
export const dumpEntriesFor = (
  database: string,
  claims: readonly ClaimRef[],
): { readonly image: string; readonly entries: string } | null => {
  const commands = Object.hasOwn(OFFICIAL_IMAGES, database) ? OFFICIAL_IMAGES[database] : undefined
  if (commands === undefined) return null
  const { image, dump, restore } = commands
  const entries = claims.map(
    ({ namespace, name }) =>
      `{ namespace: '${namespace}', name: '${name}', mode: dump, dump: '${dump}', restore: '${restore}' }`,
  )
  return { image, entries: entries.join(', ') }
}
