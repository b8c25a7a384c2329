import { expect, it } from 'vitest'
import { findOtherFiles } from './other-files.ts'

/** A path with `=DATABASE` identifies that database. */
const filesOf = (paths: string) =>
  paths.split(' ').map((entry) => {
    const [path, database = null] = entry.split('=')
    return { path, database, bytes: 10 }
  })

it.each([
  ['PG_VERSION=PostgreSQL base/1/PG_VERSION=PostgreSQL pg_wal/01 pg_hba.conf postgresql.auto.conf', []],
  ['16/docker/PG_VERSION=PostgreSQL 16/docker/global/1 .psql_history lost+found/1', []],
  ['db/PG_VERSION=PostgreSQL uploads/a/b.jpg uploads/c.jpg settings.json', ['uploads', 'settings.json']],
  ['PG_VERSION=PostgreSQL base/1/2 uploads/a.jpg', ['uploads']],
  ['app/db/PG_VERSION=PostgreSQL app/cache.db=SQLite app/media/a.jpg', ['app/cache.db', 'app/media']],
  ['mysql/ibdata1=MariaDB mysql/shop/users.ibd html/index.php', ['html']],
  ['app.db=SQLite app.db-wal=SQLite app.db-shm attachments/1', ['attachments']],
])('of %s, a dump leaves out %j', (paths, others) =>
  expect(findOtherFiles(filesOf(paths))?.paths).toEqual(others),
)

it('reports nothing without a database that it recognises', () =>
  expect(findOtherFiles(filesOf('dump.rdb'))).toBeNull())
