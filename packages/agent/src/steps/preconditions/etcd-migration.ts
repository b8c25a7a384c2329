import type { HostReader } from '../../host/host.ts'
import { DATASTORE_PATHS } from '../../host/read/datastore.ts'

/**
 * Returns why k3s must not start with these config keys, or null if it may. It would migrate its SQLite data
 * to etcd without a backup, or ignore what an interrupted migration left.
 */
export const checkUnplannedEtcdMigration = async (
  host: HostReader,
  keys: readonly string[],
): Promise<string | null> =>
  keys.includes('cluster-init') && (await host.files.has(DATASTORE_PATHS.sqlite))
    ? `${DATASTORE_PATHS.sqlite} exists: k3s would move it to etcd, and there is no rollback copy of it`
    : null
