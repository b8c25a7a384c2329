import { existsSync, renameSync } from 'node:fs'
import type { FakeK3sContext } from '../context.ts'
import type { Datastore } from './datastore.ts'
import { openSqlite } from './sqlite.ts'

/**
 * Copies every object from `state.db` into etcd and renames the file to `state.db.migrated`. Does nothing if
 * the file doesn't exist.
 */
export async function migrateToEtcd(context: FakeK3sContext, store: Datastore): Promise<void> {
  const file = `${context.paths.db}/state.db`
  if (!existsSync(file)) return
  context.log('info', 'Migrating content from sqlite to etcd')
  const old = await openSqlite(context.paths.db, () => undefined)
  for (const { key, value } of await old.list('/registry/')) {
    context.log('info', `Migrating etcd key ${key}`)
    await store.put(key, value)
  }
  old.close()
  renameSync(file, `${file}.migrated`)
}
