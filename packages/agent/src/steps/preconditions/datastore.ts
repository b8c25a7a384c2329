import { K3S_LAYOUT } from '@drover/protocol'
import type { HostReader } from '../../host/host.ts'
import { absolutePath } from '../../host/path.ts'
import { DATASTORE_PATHS } from '../../host/read/datastore.ts'
import { HOST_PATHS } from '../../host/read/k3s-markers.ts'
import { blocked, type BlockedCheck } from '../shared/step.ts'

const SERVER_TLS_FOLDER = absolutePath(K3S_LAYOUT.serverTls)
const DATASTORES = [DATASTORE_PATHS.sqlite, DATASTORE_PATHS.member]

const hasData = async (host: HostReader): Promise<boolean> =>
  (await Promise.all(DATASTORES.map((path) => host.files.has(path)))).includes(true)

/** True if k3s has run on this host or left cluster data on it. */
export const hasK3sRun = async (host: HostReader): Promise<boolean> =>
  (await host.files.has(HOST_PATHS.wasActive)) || (await hasData(host))

/**
 * True if the host has etcd data but no TLS directory. k3s releases before spring 2026 then generate new CAs
 * instead of loading the datastore's, and no other node trusts the host any more.
 */
const lacksCas = async (host: HostReader): Promise<boolean> =>
  (await host.files.has(DATASTORE_PATHS.member)) && !(await host.files.has(SERVER_TLS_FOLDER))

/**
 * Checks that the first server may start. If it has never run, it creates the cluster. Otherwise it needs its
 * data or a server to join, or it would create a second, empty cluster.
 */
export const checkFirstServerStart = async (
  host: HostReader,
  joins: boolean,
): Promise<BlockedCheck | null> => {
  if (!(await hasK3sRun(host)))
    return joins ? blocked('k3s.seed', 'its settings name a server to join through') : null
  if (!joins && (await lacksCas(host)))
    return blocked('k3s.tls-gone', `it has the data of this cluster, but ${SERVER_TLS_FOLDER} is missing`)
  const isSafe = joins || (await hasData(host))
  return isSafe
    ? null
    : blocked(
        'k3s.data-gone',
        'it has run this cluster before, but there is no datastore under /var/lib/rancher/k3s/server/db',
      )
}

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
