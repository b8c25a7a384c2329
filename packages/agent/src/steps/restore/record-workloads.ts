import type { StepParams } from '@drover/protocol'
import {
  type SnapshotWorkloads,
  summarizeWorkloads,
  WORKLOAD_PREFIXES,
} from '../../core/snapshots/snapshot-workloads.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { HOST_PATHS } from '../../host/read/k3s-markers.ts'
import { readSnapshotWorkloads } from '../../host/read/snapshot-workloads.ts'
import { snapshotFile } from '../../host/read/snapshots.ts'
import { readStoredObjects } from '../../host/read/stored-objects.ts'

type Params = StepParams<'k3s.restore'>

/** The first snapshot after a restore is taken while pods restart, so the counts of that restore apply to it. */
const readInherited = async (
  host: HostReader,
  { snapshot = '' }: Params,
): Promise<SnapshotWorkloads['ready']> => {
  const earlier = await readSnapshotWorkloads(host)
  return earlier !== null && snapshot.split('-', 2).join('-') === `restored-${String(earlier.incarnation)}`
    ? earlier.ready
    : {}
}

/**
 * Records which workloads were ready in the snapshot, so that the run can wait for them, and its one-time
 * work. The API can't say that later, because k3s overwrites their status as it starts. A snapshot that can't
 * be read for this is still restored, and the run then says so.
 */
export const recordSnapshotWorkloads = async (host: HostWriter, params: Params): Promise<void> => {
  if ((await readSnapshotWorkloads(host))?.incarnation === params.incarnation) return
  const { snapshot: name, datastore } = params
  // A move continues from an etcd log.
  if (name === undefined) return
  const file = { datastore, path: snapshotFile({ name, datastore }) }
  const objects = await readStoredObjects(host, file, WORKLOAD_PREFIXES).catch(() => null)
  if (objects === null) return
  const summary = summarizeWorkloads(objects)
  await writeSnapshotWorkloads(host, {
    ...summary,
    incarnation: params.incarnation,
    ready: { ...summary.ready, ...(await readInherited(host, params)) },
  })
}

export const writeSnapshotWorkloads = (host: HostWriter, record: SnapshotWorkloads): Promise<void> =>
  host.files.write(
    HOST_PATHS.restoredWorkloads,
    `${JSON.stringify(record)}
`,
    0o644,
  )

/** Removes the record of a restore that is rolled back. */
export const forgetSnapshotWorkloads = async (host: HostWriter, { incarnation }: Params): Promise<void> => {
  if ((await readSnapshotWorkloads(host))?.incarnation === incarnation)
    await host.files.remove(HOST_PATHS.restoredWorkloads)
}
