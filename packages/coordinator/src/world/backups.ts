import type { Snapshot, Time } from '@drover/protocol'
import type { KnownCopy } from '../core/copies/choose-copies.ts'
import { isMisdated } from '../core/copies/misdated.ts'
import type { ClusterRow } from '../store/clusters.ts'
import { copyKey } from '../store/copies.ts'
import type { World } from './world.ts'

type WithCopies = Pick<World, 'copies'>

/** Returns the coordinator's backups of a cluster's snapshots, including damaged ones. */
export const copiesOf = ({ copies }: WithCopies, cluster: ClusterRow): readonly KnownCopy[] =>
  [...copies.values()].filter(({ snapshot }) => snapshot.cluster === cluster.name)

/** Returns a backup's current entry, or undefined if it was removed or replaced meanwhile. */
export const currentCopy = (
  { copies }: WithCopies,
  { snapshot, since }: KnownCopy,
): KnownCopy | undefined => {
  const copy = copies.get(copyKey(snapshot.cluster, snapshot.name))
  return copy?.snapshot.sha256 === snapshot.sha256 && copy.since === since ? copy : undefined
}

/** Returns the intact backup of exactly this snapshot, which a restore falls back to, or null. */
export const backupOf = ({ copies }: WithCopies, { cluster, name, sha256 }: Snapshot): Snapshot | null => {
  const copy = copies.get(copyKey(cluster, name))
  return copy?.snapshot.sha256 === sha256 && copy.damage === undefined ? copy.snapshot : null
}

/** Whether a snapshot's date must be wrong, because it is in the future or after its backup arrived. */
export const hasWrongDate = ({ copies }: WithCopies, snapshot: Snapshot, now: Time): boolean => {
  const copy = copies.get(copyKey(snapshot.cluster, snapshot.name))
  const isCopied = copy !== undefined && copy.snapshot.sha256 === snapshot.sha256
  return isMisdated(snapshot, isCopied ? Math.min(copy.since, now) : now)
}

/** Returns when a cluster's newest intact backup with a credible date was taken, or null if there is none. */
export const newestBackupAt = (world: WithCopies, cluster: ClusterRow, now: Time): Time | null => {
  const times = copiesOf(world, cluster)
    .filter(({ snapshot, damage }) => damage === undefined && !hasWrongDate(world, snapshot, now))
    .map(({ snapshot }) => snapshot.at)
  return times.length === 0 ? null : Math.max(...times)
}
