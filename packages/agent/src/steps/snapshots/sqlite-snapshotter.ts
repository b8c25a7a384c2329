import { COUNT_KINE_OBJECTS_SQL } from '../../core/snapshots/meta.ts'
import type { HostReader } from '../../host/host.ts'
import { DATASTORE_PATHS, sqliteBytes } from '../../host/read/datastore.ts'
import type { Snapshotter } from './snapshotter.ts'

const isApiReady = async (host: HostReader): Promise<boolean> => {
  const response = await host.kube.getAsAdmin('/readyz')
  return response?.status === 200 && response.body.trim() === 'ok'
}

/** A scheduled snapshot of a server without etcd data gets here too, so the reason doesn't assume SQLite. */
const unavailableReason = async (host: HostReader): Promise<string | null> => {
  if (await host.files.has(DATASTORE_PATHS.sqlite)) return null
  return (await host.files.has(DATASTORE_PATHS.member))
    ? 'this server has moved its data to etcd'
    : `this server has no datastore in ${DATASTORE_PATHS.folder}`
}

/**
 * Copies k3s's SQLite file with SQLite's backup API. The snapshot is graded consistent if the API server is
 * ready.
 */
export const sqliteSnapshotter: Snapshotter = {
  unavailableReason,
  bytes: sqliteBytes,
  copy: async (host, to) => {
    const objects = await host.sqlite.copy({
      from: DATASTORE_PATHS.sqlite,
      to,
      count: COUNT_KINE_OBJECTS_SQL,
    })
    return { objects, grade: (await isApiReady(host)) ? 'consistent' : 'degraded' }
  },
}
