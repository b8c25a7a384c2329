import type { OrderReport } from '@drover/protocol'
import type { HostWriter } from '../host/host.ts'
import {
  snapshotDamageMarker,
  isSnapshotIntact,
  readSnapshot,
  readSnapshots,
} from '../host/read/snapshots.ts'

/**
 * After a step has run into a damaged snapshot, checks all snapshots and marks the damaged ones. They are no
 * longer reported, so a restore falls back to the coordinator's copy or to another server.
 */
export const markDamagedSnapshots = async (host: HostWriter, report: OrderReport): Promise<void> => {
  if (report.state !== 'failed' || report.code !== 'snapshot.damaged') return
  for (const snapshot of await readSnapshots(host)) {
    if (await isSnapshotIntact(host, snapshot)) continue
    // A step may have removed or replaced it while it was being read.
    if ((await readSnapshot(host, snapshot.name))?.sha256 === snapshot.sha256)
      await host.files.write(snapshotDamageMarker(snapshot.name), '', 0o600)
  }
}
