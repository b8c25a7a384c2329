import type { HostId, Time } from '@drover/protocol'
import { countSuccesses } from '../../core/run/run.ts'
import { applyChanges } from '../../fleet/state/apply-changes.ts'
import { openRunsOf } from '../../fleet/state/queries.ts'
import { readClusters } from '../../store/clusters.ts'
import type { Db } from '../../store/db.ts'
import { readScheduledJobs } from '../../store/backups/scheduled-jobs.ts'
import { type HostRow, readHosts } from '../../store/hosts.ts'
import { type OrderRow, readOrdersOfRuns, readRecentOrders } from '../../store/orders.ts'
import { readOpenRequests } from '../../store/requests.ts'
import { readOpenRollouts } from '../../store/rollouts.ts'
import { readLastRuns, readRecentRuns, readSpecRuns } from '../../store/runs.ts'
import { readTargets, readTemplates } from '../../store/templates.ts'
import { readWaits } from '../../store/waits.ts'
import { recordK3sChange } from '../../fleet/state/k3s-changes.ts'
import { emptyFleetState, type FleetState, type MutableFleetState } from '../../fleet/state/fleet-state.ts'
import { readClusterIdentities } from '../../store/cluster-identities.ts'
import { type BackupFile, backupKey, readBackupOrigins } from '../../store/backups/backups.ts'
import { readSettingOrDefault, readSettingsById } from '../../store/settings.ts'
import { volumesOf } from '../../backups/volumes/volume-state.ts'
import { freeSpaceSamplesOf } from '../../health/free-space-samples.ts'
import { settledHealthOf, storedMutesOf } from '../../health/conditions/condition-memory.ts'
import { kubeconfigRecordsOf } from '../../fleet/state/kubeconfigs.ts'
import { drillStateOf } from '../../backups/drills/drill-state.ts'
import { etcdDefragsOf } from '../../clusters/etcd/defrag-state.ts'
import { patchReleasesOf } from '../../hosts/releases/patch-releases.ts'

/** The part of the backup store that lists its files. */
type BackupLister = { readonly list: () => Promise<readonly BackupFile[]> }

/**
 * Loads the stored backups into the state. When several clusters have had the same name, only the latest
 * one's go into `backups`, and the rest into `earlierBackups`. If a restored database doesn't know the name,
 * the cluster with the newest backup counts as the latest.
 */
const loadBackups = async (db: Db, state: MutableFleetState, store: BackupLister): Promise<void> => {
  const files = await store.list()
  for (const { snapshot, uid } of files.toSorted((a, b) => a.since - b.since))
    if (uid !== undefined) state.backupOwners.set(snapshot.cluster, uid)
  for (const { name, uid } of await readClusterIdentities(db)) state.backupOwners.set(name, uid)
  for (const { uid, ...backup } of await readBackupOrigins(db, files)) {
    const { cluster, name } = backup.snapshot
    if (uid === undefined || uid === state.backupOwners.get(cluster))
      state.backups.set(backupKey(cluster, name), backup)
    else state.earlierBackups.set(backupKey(uid, name), { ...backup, uid })
  }
}

const RECENT_ORDERS_MS = 600_000

/**
 * Clamps a host's report times to now. If the clock was set back between two starts, newer reports would
 * otherwise not count until it caught up.
 */
const clampReportTimes = (host: HostRow, now: Time): HostRow => {
  const { facts, inventory } = host
  const seenAt = Object.entries(inventory.seenAt).map(([name, at]): [string, Time] => [
    name,
    Math.min(at, now),
  ])
  return {
    ...host,
    facts: facts === null ? null : { ...facts, seenAt: Math.min(facts.seenAt, now) },
    inventory: { ...inventory, seenAt: Object.fromEntries(seenAt) },
  }
}

/**
 * Clamps a step's end time to now, in case the clock was set back. If its host reported after the step ended,
 * the end time stays before that report, so the step doesn't count as open again.
 */
const clampEndTime = (
  { endedAt, host }: OrderRow,
  reportedAt: ReadonlyMap<HostId, Time>,
  now: Time,
): Time | null => {
  if (endedAt === null || endedAt < now) return endedAt
  return (reportedAt.get(host) ?? 0) > endedAt ? now - 1 : now
}

/**
 * Loads all hosts as offline since now, because none has reconnected yet and their earlier state is unknown.
 * Returns each host's last report time, unclamped.
 */
const loadHosts = async (db: Db, state: MutableFleetState, now: Time): Promise<ReadonlyMap<HostId, Time>> => {
  const hosts = (await readHosts(db)).filter(({ state }) => state !== 'revoked')
  const { shareParts } = state.cache
  for (const { facts, inventory, ...host } of hosts)
    state.hosts.set(
      host.id,
      clampReportTimes({ ...host, inventory: shareParts(inventory), facts: shareParts(facts) }, now),
    )
  for (const id of state.hosts.keys())
    state.live.set(id, { online: false, onlineAt: now, clockOffsetMs: null })
  for (const [id, jobs] of await readScheduledJobs(db, [...state.hosts.keys()]))
    state.scheduledJobs.set(id, jobs)
  for (const [id, samples] of Object.entries(await readSettingOrDefault(db, 'free-space')))
    if (state.hosts.has(id as HostId)) freeSpaceSamplesOf(state).set(id as HostId, samples)
  return new Map(hosts.map(({ id, facts }) => [id, facts?.seenAt ?? 0]))
}

const loadWaits = async (db: Db, state: MutableFleetState, now: Time): Promise<void> => {
  for (const { cluster, key, since } of await readWaits(db))
    state.waiting.set(cluster, new Map([...(state.waiting.get(cluster) ?? []), [key, Math.min(since, now)]]))
}

const loadClusterSettings = async (db: Db, state: MutableFleetState): Promise<void> => {
  const fill = <T>(map: Map<string, T>, stored: Readonly<Record<string, T>>): void => {
    for (const [uid, value] of Object.entries(stored)) map.set(uid, value)
  }
  for (const [name, record] of await readTemplates(db)) state.templates.set(name, record)
  for (const [name, target] of await readTargets(db)) state.targets.set(name, target)
  fill(storedMutesOf(state), await readSettingOrDefault(db, 'mutes'))
  fill(kubeconfigRecordsOf(state), await readSettingOrDefault(db, 'kubeconfigs'))
  fill(patchReleasesOf(state).offers, await readSettingOrDefault(db, 'k3s-releases'))
  fill(drillStateOf(state).records, await readSettingOrDefault(db, 'drills'))
  for (const [uid, repository] of Object.entries(await readSettingOrDefault(db, 'volume-repositories')))
    volumesOf(state, { uid }).repository = repository
  const uids = [...state.clusters.values()].map(({ uid }) => uid)
  for (const [uid, bindings] of await readSettingsById(db, 'volume-bindings', uids))
    volumesOf(state, { uid }).bindings = bindings
  for (const [uid, periods] of await readSettingsById(db, 'grace-periods', uids))
    state.gracePeriods.set(uid, periods)
  for (const [uid, record] of await readSettingsById(db, 'shutdown', uids)) state.shutdowns.set(uid, record)
  fill(settledHealthOf(state), Object.fromEntries(await readSettingsById(db, 'settled-health', uids)))
  for (const [name, defrag] of await readSettingsById(db, 'etcd-defrag', [...state.clusters.keys()]))
    etcdDefragsOf(state).set(name, defrag)
}

const countOpenRuns = async (db: Db, state: FleetState): Promise<void> => {
  for (const run of [...state.clusters.keys()].flatMap((name) => openRunsOf(state, name))) {
    const orders = (await readOrdersOfRuns(db, [run.id])).get(run.id) ?? []
    const succeeded = orders.filter((order) => order.state.kind === 'done').map(({ actionKey }) => actionKey)
    applyChanges(state, { runs: [countSuccesses(run, succeeded)] })
  }
}

/** Loads the fleet state once at startup. After that, it is patched after each commit. */
export const loadFleetState = async (db: Db, now: Time, copies: BackupLister): Promise<FleetState> => {
  const state = emptyFleetState()
  const reportedAt = await loadHosts(db, state, now)
  for (const cluster of await readClusters(db)) state.clusters.set(cluster.name, cluster)
  for (const run of await readLastRuns(db)) state.runs.set(run.cluster, run)
  for (const [name, runs] of Map.groupBy(await readRecentRuns(db), ({ cluster }) => cluster))
    state.recentRuns.set(name, runs)
  for (const run of await readSpecRuns(db)) state.specRuns.set(run.cluster, run)
  await countOpenRuns(db, state)
  for (const order of await readRecentOrders(db, now - RECENT_ORDERS_MS))
    state.orders.set(order.id, { ...order, endedAt: clampEndTime(order, reportedAt, now) })
  for (const order of [...state.orders.values()].toSorted((a, b) => a.createdAt - b.createdAt))
    recordK3sChange(state.k3sChanges, order)
  await loadClusterSettings(db, state)
  for (const rollout of await readOpenRollouts(db)) state.rollouts.set(rollout.id, rollout)
  for (const request of await readOpenRequests(db)) state.requests.set(request.id, request)
  await loadWaits(db, state, now)
  await loadBackups(db, state, copies)
  return state
}
