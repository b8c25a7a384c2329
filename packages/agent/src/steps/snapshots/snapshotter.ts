import type { Snapshot } from '@drover/protocol'
import type { HostReader, HostWriter } from '../../host/host.ts'
import type { AbsolutePath } from '../../host/path.ts'
import type { StepContext } from '../shared/step.ts'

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
