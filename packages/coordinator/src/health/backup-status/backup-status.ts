import type { HostId, Time } from '@drover/protocol'
import {
  type BackupStatus,
  COORDINATOR_LOCATION,
  COORDINATOR_SERIES,
  type DrillResult,
  type ListedBackup,
  type LocationStatus,
} from '@drover/protocol/backups'
import { compareNames } from '@drover/protocol/summary'
import { seriesOfCluster } from '../../backups/host-copies/update-placement.ts'
import { type BackupLocation, hostLocationKey } from '../../fleet/state/backup-location.ts'
import {
  indexBackups,
  isTargetFor,
  type KnownBackup,
  newestBackupOf,
} from '../../backups/catalog/backup-index.ts'
import { backupOwnerOf } from '../../backups/catalog/cluster-backups.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { FOREIGN_HOST, withoutForeignHost } from '../foreign-hosts.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { LossSource } from '../../backups/loss/loss-input.ts'
import { createExposureReader } from './exposure.ts'
import { type BackupFacts, summarizeBackupStatus } from './summary.ts'
import { type HostCopyState, hostCopyStateOf } from '../../backups/catalog/host-copy-state.ts'
import { drillStateOf } from '../../backups/drills/drill-state.ts'

type BackupStatusOptions = {
  readonly now: Time
  readonly recipients: readonly string[]
  /** Overrides the cached test for deleted snapshots, which may be a few seconds old. */
  readonly isDeleted?: HostCopyState['isDeleted']
  /** Lists only this cluster's entries. Null lists only the coordinator's. */
  readonly only?: string | null | undefined
  /** The reader's token is for this cluster, so other hosts and the errors of locations are hidden. */
  readonly scope?: string | null
}

/** `row` is missing for the coordinator and for a deleted cluster. */
type BackupSeriesOwner = {
  readonly series: string
  readonly cluster: string | null
  readonly row?: ClusterRow
}

type Source = LossSource & {
  readonly isScoped: boolean
  readonly nameOf: (host: HostId) => string | null
  readonly exposureOf: ReturnType<typeof createExposureReader>
}

const HIDDEN_ERROR = 'a token for all clusters shows why'

const placeOf = ({ nameOf }: Source, location: BackupLocation | null): ListedBackup['locations'][number] => {
  if (location === null) return { kind: 'coordinator', name: COORDINATOR_LOCATION }
  const name = location.kind === 'host' ? (nameOf(location.host) ?? FOREIGN_HOST) : location.name
  return {
    kind: location.kind,
    name,
    ...(location.isOnCoordinatorMachine === true && { onCoordinatorDisk: true as const }),
  }
}

const locationsOf = ({ copies }: KnownBackup): readonly (BackupLocation | null)[] => [
  ...new Set(copies.map(({ location }) => location)),
]

const listedBackup = (source: Source, backup: KnownBackup): ListedBackup => {
  const { name, at, bytes, snapshot, copies } = backup
  const locations = locationsOf(backup).map((location) => placeOf(source, location))
  return { name, id: copies[0]?.signed?.manifest.id ?? null, at, bytes, snapshot, locations }
}

const expectedLocations = (
  { state, index }: Source,
  { series, cluster }: BackupSeriesOwner,
): readonly BackupLocation[] => [
  ...(hostCopyStateOf(state).placements?.get(series)?.holders ?? []).flatMap(
    (host) => state.backupLocations.get(hostLocationKey(host)) ?? [],
  ),
  ...index.targets.filter((target) => isTargetFor(target, cluster)),
]

const locationStatus = (
  source: Source,
  backups: readonly KnownBackup[],
  location: BackupLocation | null,
): LocationStatus => {
  const held = backups.filter(({ copies }) => copies.some((copy) => copy.location === location))
  const newest = newestBackupOf(held)
  const error = location?.error ?? null
  const state = newest === newestBackupOf(backups) ? 'current' : 'behind'
  return {
    ...placeOf(source, location),
    state: error === null ? state : 'failing',
    backups: held.length,
    newestAt: newest?.at ?? null,
    error: error !== null && source.isScoped ? HIDDEN_ERROR : error,
  }
}

const drillsOf = (
  { state, isScoped }: Source,
  { row }: BackupSeriesOwner,
): Pick<BackupStatus, 'lastDrill' | 'lastProved'> => {
  const record = row && drillStateOf(state).records.get(row.uid)
  const visible = (drill: DrillResult | null = null): DrillResult | null =>
    drill !== null && row !== undefined && isScoped ? withoutForeignHost(state, row, drill) : drill
  return { lastDrill: visible(record?.last), lastProved: visible(record?.lastProved) }
}

const isEarlierCluster = (state: FleetState, { series, cluster, row }: BackupSeriesOwner): boolean =>
  cluster !== null && row === undefined && series !== seriesOfCluster({ uid: backupOwnerOf(state, cluster) })

const statusOf = (source: Source, subject: BackupSeriesOwner): BackupFacts => {
  const { series, cluster, row = null } = subject
  const backups = source.index.backupsOf(series)
  const isDeleted = cluster !== null && row === null
  const expected = isDeleted ? [] : expectedLocations(source, subject)
  const locations = new Set([null, ...expected, ...backups.flatMap(locationsOf)])
  return {
    cluster,
    ...(isEarlierCluster(source.state, subject) ? { earlierCluster: true as const } : {}),
    backups: backups.map((backup) => listedBackup(source, backup)),
    newest: newestBackupOf(backups)?.name ?? null,
    locations: [...locations].map((location) => locationStatus(source, backups, location)),
    exposure: isDeleted ? null : source.exposureOf(row),
    ...drillsOf(source, subject),
  }
}

const COORDINATOR_SUBJECT: BackupSeriesOwner = { series: COORDINATOR_SERIES, cluster: null }

const subjectOf = (row: ClusterRow): BackupSeriesOwner => ({
  series: seriesOfCluster(row),
  cluster: row.name,
  row,
})

const subjectsOf = ({ state, index }: LossSource): readonly BackupSeriesOwner[] => {
  const existing = [...state.clusters.values()]
    .toSorted((a, b) => compareNames(a.name, b.name))
    .map(subjectOf)
  const known = new Set([COORDINATOR_SERIES, ...existing.map(({ series }) => series)])
  const deleted = index.series
    .filter((series) => !known.has(series))
    .flatMap((series) => {
      const cluster = index.backupsOf(series)[0]?.snapshot?.cluster
      return cluster === undefined ? [] : [{ series, cluster }]
    })
  return [...existing, ...deleted, COORDINATOR_SUBJECT]
}

const sourceOf = (state: FleetState, options: BackupStatusOptions): Source => {
  const { now, recipients, scope = null } = options
  const members = state.clusters.get(scope ?? '')?.resolved.roles ?? {}
  const nameOf = (host: HostId): string | null =>
    scope === null || Object.hasOwn(members, host) ? hostNameOf(state, host) : null
  const { localHosts } = hostCopyStateOf(state)
  const base = { state, recipients, now, localHosts, index: indexBackups(state, now, options.isDeleted) }
  return { ...base, nameOf, isScoped: scope !== null, exposureOf: createExposureReader(base, nameOf) }
}

/**
 * Returns a function that reads the backup status of an existing cluster, or of the coordinator if given
 * null.
 */
export const createBackupStatusReader = (
  state: FleetState,
  options: BackupStatusOptions,
): ((cluster: ClusterRow | null) => BackupFacts) => {
  const source = sourceOf(state, options)
  return (row) => statusOf(source, row === null ? COORDINATOR_SUBJECT : subjectOf(row))
}

/** Lists where the backups of each cluster and of the coordinator are, and what would be lost now. */
export const backupStatusView = (state: FleetState, options: BackupStatusOptions): BackupStatus[] => {
  const source = sourceOf(state, options)
  const only = options.only === undefined ? (options.scope ?? undefined) : options.only
  return subjectsOf(source)
    .filter(({ cluster }) => only === undefined || cluster === only)
    .map((subject) => statusOf(source, subject))
    .map((status) => ({ ...status, summary: summarizeBackupStatus(status, options.now) }))
}
