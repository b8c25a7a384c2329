import { DroverError, type Snapshot } from '@drover/protocol'
import { restorableSnapshotsOf } from '../../core/snapshots/meta.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import {
  isSnapshotIntact,
  readAllSnapshots,
  readSnapshot,
  snapshotFolder,
} from '../../host/read/snapshots.ts'
import { removeSnapshot } from './snapshots.ts'
import { blocked, type StepCheckResult, type StepContext, type StepModule } from '../shared/step.ts'

type Context = StepContext<'snapshot.delete'>

/** True if this is the host's only snapshot of the cluster that is consistent and has the right checksum. */
const isLastGood = async (host: HostReader, snapshot: Snapshot): Promise<boolean> => {
  const good = restorableSnapshotsOf(await readAllSnapshots(host), snapshot.cluster)
  if (!good.some(({ name }) => name === snapshot.name)) return false
  for (const other of good)
    if (other.name !== snapshot.name && (await isSnapshotIntact(host, other))) return false
  return isSnapshotIntact(host, snapshot)
}

const check = async (host: HostReader, { params }: Context): Promise<StepCheckResult> => {
  const { name, cluster } = params
  if (!(await host.files.has(snapshotFolder(name)))) return { is: 'satisfied', message: "it doesn't exist" }
  const snapshot = await readSnapshot(host, name)
  if (snapshot === null) return { is: 'partial', message: 'it is incomplete' }
  if (snapshot.cluster !== cluster)
    return blocked('snapshot.cluster', `snapshot ${name} belongs to cluster ${snapshot.cluster}`)
  if (await isLastGood(host, snapshot))
    return blocked('snapshot.last', `${name} is the last good snapshot of ${cluster}`)
  return { is: 'needed', message: 'it exists' }
}

const apply = async (host: HostWriter, { params }: Context): Promise<{ bytes: number }> => ({
  bytes: await removeSnapshot(host, params.name),
})

/** Deletes one snapshot, never the last good one of its cluster. */
export const snapshotDeleteStep: StepModule<'snapshot.delete'> = {
  check,
  apply,
  verify: async (host, { params }, receipt) => {
    if (await host.files.has(snapshotFolder(params.name)))
      throw new DroverError('step.tool', `${snapshotFolder(params.name)} still exists`)
    return { bytes: (receipt as { bytes?: number } | null)?.bytes ?? 0 }
  },
  undo: 'irreversible',
}
