import { type HostId, isRestorableSnapshot, type Time } from '@drover/protocol'
import { type BackupStatus, COORDINATOR_SERIES } from '@drover/protocol/backups'
import { serverIdsOf } from '../../backups/snapshots/restore-candidates.ts'
import {
  COORDINATOR_MACHINE,
  type ExposureInput,
  siteLoss,
  type StoredData,
  worstMachineLoss,
} from '../../core/backups/exposure.ts'
import { seriesOfCluster } from '../../backups/host-copies/update-placement.ts'
import type { BackupCopy, BackupIndex } from '../../backups/backup-index.ts'
import { hasWrongDate } from '../../backups/snapshots/cluster-backups.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { reportedSnapshotsOf } from '../../backups/snapshots/reported-snapshots.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { hostCopyStateOf } from '../../backups/host-copies/host-copy-state.ts'

export type ExposureSource = {
  readonly state: FleetState
  readonly index: BackupIndex
  /** The public halves of the current recovery keys. */
  readonly recipients: readonly string[]
  readonly now: Time
}

type Exposure = NonNullable<BackupStatus['exposure']>

const machineOf = (state: FleetState, host: HostId): string =>
  hostCopyStateOf(state).localHosts.has(host) ? COORDINATOR_MACHINE : host

const machineOfCopy = (state: FleetState, { location }: BackupCopy): string | null => {
  if (location === null) return COORDINATOR_MACHINE
  return location.kind === 'host' ? machineOf(state, location.host) : null
}

const storedCopiesOf = (
  { state, index, recipients }: ExposureSource,
  series: string,
): readonly StoredData[] =>
  index
    .backupsOf(series)
    .filter(({ isMisdated }) => !isMisdated)
    .flatMap(({ at, copies }) =>
      copies.map((copy) => ({
        at,
        machine: machineOfCopy(state, copy),
        opensWithoutCoordinator: recipients.some((one) => copy.signed?.manifest.recipients.includes(one)),
      })),
    )

/** An unreachable server's data and snapshots don't count as available. */
const clusterInput = (
  source: ExposureSource,
  cluster: ClusterRow,
): Omit<ExposureInput, 'coordinatorBackups'> => {
  const { state, now } = source
  const isUp = (host: HostId): boolean => state.live.get(host)?.online === true
  const snapshots = reportedSnapshotsOf(state, cluster)
    .filter(({ host, snapshot }) => isUp(host) && isRestorableSnapshot(snapshot, cluster.name))
    .filter(({ snapshot }) => !hasWrongDate(state, snapshot, now))
    .map(({ host, snapshot: { at } }) => ({
      at,
      machine: machineOf(state, host),
      opensWithoutCoordinator: true,
    }))
  return {
    servers: serverIdsOf(cluster).map((host) => ({ machine: machineOf(state, host), isUp: isUp(host) })),
    stored: [...snapshots, ...storedCopiesOf(source, seriesOfCluster(cluster))],
  }
}

/**
 * Returns a function that computes what a cluster would lose now, or the coordinator if given null. `nameOf`
 * returns null for a host that the reader may not see.
 */
export const createExposureReader = (source: ExposureSource, nameOf: (host: HostId) => string | null) => {
  const coordinatorBackups = storedCopiesOf(source, COORDINATOR_SERIES)
  const own = { servers: [{ machine: COORDINATOR_MACHINE, isUp: true }], stored: coordinatorBackups }
  return (cluster: ClusterRow | null): Exposure => {
    const input = { ...(cluster === null ? own : clusterInput(source, cluster)), coordinatorBackups }
    const { machine, loss } = worstMachineLoss(input)
    const isCoordinator = machine === COORDINATOR_MACHINE
    const hosts = isCoordinator ? [...hostCopyStateOf(source.state).localHosts] : [machine ?? []].flat()
    const [host = null] = hosts.flatMap((id) => nameOf(id as HostId) ?? [])
    return { host: { ...loss, host, isCoordinator }, site: siteLoss(input) }
  }
}
