// A database whose files are copied while it runs may not restore. A paused copy or a dump does.
import type { OtherFiles } from '@drover/protocol/inspections'
import { formatSize } from '@drover/protocol/summary'
import type { ClaimRef } from '@drover/protocol/volumes'
import type { BackupRecord } from './backup-record.ts'

/** Returns the database that a backup has copied while it may have been writing, or null. */
export const liveDatabaseOf = (backup: BackupRecord | undefined): string | null =>
  backup?.mode === 'live' && backup.rewritten !== null ? (backup.database ?? null) : null

export const describeLiveCopy = (database: string): string => `a live copy of ${database} may not restore`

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
