import type { Snapshot } from '@drover/protocol'
import type { HostReader, HostWriter } from '../../host/host.ts'
import type { AbsolutePath } from '../../host/path.ts'
import type { StepContext } from '../shared/step.ts'
import { COUNT_KINE_OBJECTS_SQL } from '../../core/snapshots/meta.ts'
import { DATASTORE_PATHS, sqliteBytes } from '../../host/read/datastore.ts'

/** The metadata that taking a snapshot yields besides the file. */
export type SnapshotDetails = Pick<Snapshot, 'objects' | 'grade' | 'etcd'>

/** Takes snapshots of one kind of datastore. */
export type Snapshotter = {
  /** Returns why the host can't take a snapshot, or null if it can. */
  readonly unavailableReason: (host: HostReader) => Promise<string | null>
  /** An upper bound on the snapshot's size. */
  readonly bytes: (host: HostReader) => Promise<number>
  /** Writes the snapshot to a new, durable file and checks it. */
  readonly copy: (
    host: HostWriter,
    to: AbsolutePath,
    reportProgress: StepContext<'snapshot.take'>['reportProgress'],
  ) => Promise<SnapshotDetails>
}

const isApiReady = async (host: HostReader): Promise<boolean> => {
  const response = await host.kube.getAsAdmin('/readyz')
  return response?.status === 200 && response.body.trim() === 'ok'
}

/** A scheduled snapshot of a server without etcd data gets here too, so the reason doesn't assume SQLite. */
const sqliteUnavailableReason = async (host: HostReader): Promise<string | null> => {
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
  unavailableReason: sqliteUnavailableReason,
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
