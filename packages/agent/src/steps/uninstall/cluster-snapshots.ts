import { MAX_REPORTED_SNAPSHOTS, type StepParams } from '@drover/protocol'
import type { HostWriter } from '../../host/host.ts'
import { readSnapshot, readSnapshots, snapshotMetaFile, snapshotNames } from '../../host/read/snapshots.ts'
import { removeSnapshot } from '../backups/snapshots.ts'

/** Incomplete snapshots count as the cluster's. One that a person has renamed in order to keep it doesn't. */
const isOfCluster = async (host: HostWriter, name: string, cluster: string): Promise<boolean> =>
  (await host.files.has(snapshotMetaFile(name)))
    ? (await readSnapshot(host, name))?.cluster === cluster
    : true

/**
 * Deletes the cluster's snapshots from a server, because they hold its Secrets and encrypted CA keys. Those
 * that may be the only copy stay.
 */
export const removeClusterSnapshots = async (
  host: HostWriter,
  { role, cluster, rejoins, keptSnapshots }: StepParams<'k3s.uninstall'>,
): Promise<void> => {
  if (role !== 'server' || (keptSnapshots === undefined && rejoins !== true)) return
  const reported = (await readSnapshots(host)).map(({ name }) => name)
  // The coordinator can't have judged the snapshots that didn't fit into the report.
  const isUnjudged = (name: string): boolean =>
    reported.length === MAX_REPORTED_SNAPSHOTS && !reported.includes(name) && name.startsWith('manual-')
  const names = (await snapshotNames(host)).filter(
    (name) => !keptSnapshots?.includes(name) && !isUnjudged(name),
  )
  for (const name of names) if (await isOfCluster(host, name, cluster)) await removeSnapshot(host, name)
}
