// Reads the input of `decideVolumeWork` from the fleet's state.
import { type HostId, NO_CLUSTER, type StepParams, type Time } from '@drover/protocol'
import type { ClaimState, HostedCopy, VolumeInput } from '../../core/volumes/decide-work.ts'
import { claimRetentionOf } from '../../core/volumes/policy.ts'
import { LOW_DISK_SHARE } from '../../core/volumes/room.ts'
import type { Context } from '../../fleet/context.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { stepParamsOf } from '../../fleet/state/orders.ts'
import { openRequests } from '../../fleet/state/queries.ts'
import { isDbRestoreUnconfirmed, isRehearsal } from '../../fleet/state/recovery.ts'
import { type CopyLocation, copyLocationsOf, fetchOf } from './volume-copies.ts'
import type { VolumeStatus } from './volume-status.ts'
import { type ClusterVolumes, type VolumeBackup, volumesOf, volumeStatesOf } from './volume-state.ts'
import { canTakeOrders } from '../../hosts/agent-updates/host-states.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { OrderRow } from '../../store/orders.ts'
import { gracePeriodOf } from '../../fleet/grace-period.ts'
import { isWorkAdvancing } from './watch-work.ts'
import { hostCopyStateOf } from '../catalog/host-copy-state.ts'
import { mayGoAhead } from '../../fleet/state/activity.ts'

type Deps = Pick<Context, 'state' | 'now' | 'epoch'>

/** Limits the load on the coordinator. */
const MAX_BACKUPS = 4

/** Returns the recent orders, open or not, whose tickets are for a cluster's repository. */
export const repositoryOrdersOf = (
  { orders }: FleetState,
  cluster: ClusterRow,
  name: string,
): readonly OrderRow[] => [
  ...orders.where('cluster', cluster.name).filter(({ kind }) => kind.startsWith('volume.')),
  ...orders
    .where('cluster', NO_CLUSTER)
    .filter(
      (order) =>
        order.kind === 'volume.copy' &&
        (stepParamsOf(order) as StepParams<'volume.copy'>).repository === name,
    ),
]

export const snapshotsBeingRestored = (state: FleetState, { name }: ClusterRow): ReadonlySet<string> =>
  new Set(
    openRequests(state, name).flatMap(({ kind, params }) =>
      kind === 'restore-volumes' ? params.volumes.flatMap(({ snapshot }) => snapshot ?? []) : [],
    ),
  )

/** Includes the steps with which a move copies a volume. */
export const openBackupOrdersOf = (state: FleetState, { name }: ClusterRow): readonly OrderRow[] =>
  state.orders
    .where('cluster', name)
    .filter(({ kind, endedAt }) => endedAt === null && /^(?:volume\.backup|workload\.)/.test(kind))

/** A host runs one of these steps at a time, whichever cluster it is for. */
export const isQueueBusy = ({ orders }: FleetState, host: HostId): boolean =>
  orders.where('host', host).some(({ kind, endedAt }) => endedAt === null && kind.startsWith('volume.'))

export const areAllSlotsTaken = ({ state, now }: Pick<Deps, 'state' | 'now'>): boolean =>
  [...volumeStatesOf(state).values()].filter(
    ({ active, watches }) => active !== null && isWorkAdvancing(watches, now()),
  ).length >= MAX_BACKUPS

/** Returns what must end before the cluster's next backup can begin, or null. */
export const backupHoldOf = ({ state, now }: Deps, cluster: ClusterRow): string | null => {
  if (!mayGoAhead(state, cluster.name, 'volume-backup')) return "the cluster's run has ended"
  if (fetchOf(state, cluster, now()) !== null) return 'the earlier backups are fetched from their copies'
  if (volumesOf(state, cluster).needsRepair) return 'the damaged backups are repaired'
  if (openBackupOrdersOf(state, cluster).some(({ run }) => run === null)) return 'an earlier backup has ended'
  return areAllSlotsTaken({ state, now }) ? 'a backup of another cluster has ended' : null
}

export type LocatedCopy = HostedCopy & { readonly location: CopyLocation }

const copiesOf = (state: FleetState, cluster: ClusterRow): readonly LocatedCopy[] => {
  const reserved = new Set([...volumeStatesOf(state).values()].map(({ active }) => active?.reserved))
  return copyLocationsOf(state, cluster).map((location) => {
    const { host, isChosen, copy } = location
    const row = host === null ? undefined : state.hosts.get(host)
    const isReachable = row === undefined || canTakeOrders(state, row)
    return { ...copy, host, isChosen, isReachable, isReserved: host !== null && reserved.has(host), location }
  })
}

const claimStateOf = (
  state: FleetState,
  cluster: ClusterRow,
  { name, claim, host, history, dueAt, hold, ...status }: VolumeStatus,
): ClaimState<VolumeBackup> => {
  const { requested, failures } = volumesOf(state, cluster)
  const isCopying = (id: HostId): boolean =>
    copyLocationsOf(state, cluster).some((location) => location.host === id && location.copy.isSyncing)
  const mode = status.mode ?? status.rule?.mode ?? 'live'
  const isBusy = (id: HostId): boolean => mode === 'stop' && (isQueueBusy(state, id) || isCopying(id))
  const failure = failures.get(name)
  return {
    name,
    history,
    mode,
    retention: claimRetentionOf(cluster.spec, claim, history[0]?.claim),
    dueAt,
    isRequested: requested.has(name),
    isHeld: hold !== undefined,
    failure: failure && {
      ...failure,
      notBefore: failure.revision === cluster.revision ? failure.notBefore : 0,
    },
    host: host === undefined ? null : { id: host.id, isBusy: isBusy(host.id) },
  }
}

/** Checks, repairs and prunes run restic on the coordinator, so only one cluster is maintained at a time. */
const isMaintaining = ({ work, watches }: ClusterVolumes, now: Time): boolean =>
  (work?.kind === 'check' || work?.kind === 'repair' || work?.kind === 'prune') &&
  isWorkAdvancing(watches, now)

export const volumeInputOf = (
  context: Deps,
  cluster: ClusterRow,
  statuses: readonly VolumeStatus[],
): VolumeInput<VolumeBackup, LocatedCopy> => {
  const { state } = context
  const volumes = volumesOf(state, cluster)
  const { repository, work, read } = volumes
  return {
    now: context.now(),
    repository: volumes,
    copies: hostCopyStateOf(state).placements === null ? null : copiesOf(state, cluster),
    mayDelete: !isDbRestoreUnconfirmed(state) && mayGoAhead(state, cluster.name, 'housekeeping'),
    claims: statuses.map((status) => claimStateOf(state, cluster, status)),
    grace: gracePeriodOf(context, cluster, 'volumes'),
    needed: snapshotsBeingRestored(state, cluster),
    may: {
      backUp: work === null && read?.error === null && backupHoldOf(context, cluster) === null,
      followSchedule: !isRehearsal(state),
      stopWorkloads: volumes.startFailure === undefined,
      maintain:
        work === null &&
        ![...volumeStatesOf(state).values()].some((one) => isMaintaining(one, context.now())),
    },
    maintenance: repository && {
      prunedAt: repository.prunedAt,
      isDiskLow: volumes.freeShare < LOW_DISK_SHARE,
      failure: volumes.maintenanceFailure,
      isInUse: repositoryOrdersOf(state, cluster, repository.name).some(({ endedAt }) => endedAt === null),
    },
  }
}
