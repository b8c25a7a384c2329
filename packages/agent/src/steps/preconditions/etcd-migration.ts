import type { HostReader } from '../../host/host.ts'
import { DATASTORE_PATHS } from '../../host/read/datastore.ts'

/**
 * Returns an error message if these config keys enable etcd (`cluster-init`) while a SQLite database exists,
 * otherwise null. k3s would migrate it without a backup, or ignore what an interrupted migration left.
 */
export const checkUnplannedEtcdMigration = async (
  host: HostReader,
  keys: readonly string[],
): Promise<string | null> =>
  keys.includes('cluster-init') && (await host.files.has(DATASTORE_PATHS.sqlite))
    ? `${DATASTORE_PATHS.sqlite} exists: k3s would move it to etcd, and there is no rollback copy of it`
    : null
