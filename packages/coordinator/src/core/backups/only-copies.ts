// Decides which snapshots of a server must survive the uninstall of its k3s. All others go, because they hold
// the cluster's Secrets unencrypted.
import { isRestorableSnapshot, type Snapshot, type SnapshotFact } from '@drover/protocol'

export type LeavingSnapshots = {
  readonly cluster: string
  readonly onHost: readonly SnapshotFact[]
  /** The snapshots whose backups were read back intact. */
  readonly proved: readonly Snapshot[]
  /** The cluster's incarnation and its other servers' snapshots, or null if the cluster is being deleted. */
  readonly remaining: { readonly incarnation: number; readonly snapshots: readonly SnapshotFact[] } | null
}

/** Each etcd server takes its own snapshot at a scheduled time, and only one of them is backed up. */
const replaces = (backup: Snapshot, snapshot: Snapshot): boolean =>
  backup.incarnation === snapshot.incarnation && (backup.name === snapshot.name || backup.at >= snapshot.at)

/**
 * A cluster that goes on has all that is in the snapshot, so any restore point of it will do. After a restore
 * it may lack the last writes from before.
 */
const isCarriedOn = ({ cluster, proved, remaining }: LeavingSnapshots, snapshot: Snapshot): boolean =>
  remaining?.incarnation === snapshot.incarnation &&
  [...proved, ...remaining.snapshots.filter((one) => isRestorableSnapshot(one, cluster))].some(
    ({ incarnation, datastore }) =>
      incarnation === snapshot.incarnation && (datastore === 'etcd' || snapshot.datastore === 'sqlite'),
  )

/**
 * Returns the snapshots that may be the only copy: those without a backup that a person has taken or that are
 * of an earlier cluster, and the newest good one if nothing replaces it.
 */
export const findOnlyCopies = (input: LeavingSnapshots): readonly string[] => {
  const { cluster, onHost, proved } = input
  const [newest] = onHost.filter((one) => isRestorableSnapshot(one, cluster)).toSorted((a, b) => b.at - a.at)
  const isIrreplaceable = (snapshot: SnapshotFact): boolean =>
    snapshot.name.startsWith('manual-') ||
    !snapshot.opens ||
    (snapshot === newest &&
      !proved.some((backup) => replaces(backup, snapshot)) &&
      !isCarriedOn(input, snapshot))
  return onHost
    .filter((snapshot) => snapshot.cluster === cluster && isIrreplaceable(snapshot))
    .filter((snapshot) => proved.every(({ sha256 }) => sha256 !== snapshot.sha256))
    .map(({ name }) => name)
}
