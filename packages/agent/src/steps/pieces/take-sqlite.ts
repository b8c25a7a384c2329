import { COUNT_OBJECTS } from '../../core/snapshots/meta.ts'
import type { HostReader } from '../../host/host.ts'
import { DATASTORE, sqliteBytes } from '../../host/read/datastore.ts'
import type { Taker } from './taker.ts'

const isApiReady = async (host: HostReader): Promise<boolean> => {
  const answer = await host.kube.ask('/readyz')
  return answer?.status === 200 && answer.body.trim() === 'ok'
}

/**
 * Copies k3s's SQLite file with SQLite's backup API. The snapshot is graded consistent if the API server is
 * ready.
 */
export const takeSqlite: Taker = {
  lacks: async (host) =>
    (await host.files.has(DATASTORE.sqlite)) ? null : `there is no ${DATASTORE.sqlite}`,
  bytes: sqliteBytes,
  copy: async (host, to) => {
    const objects = await host.sqlite.copy({ from: DATASTORE.sqlite, to, count: COUNT_OBJECTS })
    return { objects, grade: (await isApiReady(host)) ? 'consistent' : 'degraded' }
  },
}
