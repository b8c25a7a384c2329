// Reads the input of `costOfLoss` from the fleet's state.
import { quorumOfCluster } from '../../fleet/state/quorum.ts'
import { type HostId, isRestorableSnapshot, type Time } from '@drover/protocol'
import { COORDINATOR_SERIES } from '@drover/protocol/backups'
import {
  COORDINATOR_MACHINE,
  type LossInput,
  OTHER_STORAGE,
  type StoredData,
} from '../../core/loss/cost-of-loss.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { currentUntilOf } from '../archives/local-archives.ts'
import type { BackupCopy, BackupIndex } from '../catalog/backup-index.ts'
import { seriesOfCluster } from '../host-copies/update-placement.ts'
import { hasWrongDate } from '../catalog/cluster-backups.ts'
import { reportedSnapshotsOf } from '../snapshots/reported-snapshots.ts'
import { NO_VOLUMES, readVolumeData } from './volume-data.ts'

export type LossSource = {
  readonly state: FleetState
  readonly index: BackupIndex
  /** The public halves of the current recovery keys. */
  readonly recipients: readonly string[]
  /** The hosts on the coordinator's machine. */
  readonly localHosts: ReadonlySet<HostId>
  readonly now: Time
}

export const machineOf = ({ localHosts }: LossSource, host: HostId): string =>
  localHosts.has(host) ? COORDINATOR_MACHINE : host

const machineOfCopy = (source: LossSource, { location }: BackupCopy): string | null => {
  if (location === null || location.isOnCoordinatorMachine === true) return COORDINATOR_MACHINE
  return location.kind === 'host' ? machineOf(source, location.host) : null
}

const storedCopiesOf = (source: LossSource, series: string): readonly StoredData[] =>
  source.index
    .backupsOf(series)
    .filter(({ isMisdated }) => !isMisdated)
    .flatMap(({ at, copies }) =>
      copies.map((copy) => ({
        at,
        machine: machineOfCopy(source, copy),
        opensWithoutCoordinator: source.recipients.some((one) =>
          copy.signed?.manifest.recipients.includes(one),
        ),
      })),
    )

/** An unreachable server's data and snapshots don't count as available. */
const clusterInput = (
  source: LossSource,
  cluster: ClusterRow,
): Omit<LossInput, 'coordinatorBackups' | 'now'> => {
  const { state, now } = source
  const isUp = (host: HostId): boolean => state.live.get(host)?.online === true
  const snapshots = reportedSnapshotsOf(state, cluster)
    .filter(({ host, snapshot }) => isUp(host) && isRestorableSnapshot(snapshot, cluster.name))
    .filter(({ snapshot }) => !hasWrongDate(state, snapshot, now))
    .map(({ host, snapshot: { at } }) => ({
      at,
      machine: machineOf(source, host),
      opensWithoutCoordinator: true,
    }))
  return {
    servers: quorumOfCluster(state, cluster, now).voters.map(({ host, standing }) => ({
      machine: host === undefined ? OTHER_STORAGE : machineOf(source, host),
      isUp: standing !== 'silent',
    })),
    stored: [...snapshots, ...storedCopiesOf(source, seriesOfCluster(cluster))],
    ...readVolumeData(source, cluster, (host) => machineOf(source, host)),
  }
}

/** Returns a function that reads the input for a cluster, or for the coordinator's own state if given null. */
export const createLossInputReader = (source: LossSource): ((cluster: ClusterRow | null) => LossInput) => {
  const coordinatorBackups = storedCopiesOf(source, COORDINATOR_SERIES).map((copy) => ({
    ...copy,
    at: currentUntilOf(source.state, copy.at),
  }))
  const own = {
    servers: [{ machine: COORDINATOR_MACHINE, isUp: true }],
    stored: coordinatorBackups,
    ...NO_VOLUMES,
  }
  return (cluster) => ({
    ...(cluster === null ? own : clusterInput(source, cluster)),
    coordinatorBackups,
    now: source.now,
  })
}
