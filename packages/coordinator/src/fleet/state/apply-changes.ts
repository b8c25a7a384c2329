import type { HostId } from '@drover/protocol'
import { backupKey } from '../../store/backups/backups.ts'
import { scheduledJobOf } from '../../store/backups/scheduled-job.ts'
import { MAX_CACHED_JOBS } from '../../store/backups/scheduled-jobs.ts'
import type { Changes, ChangeRows } from '../../store/changes.ts'
import type { OrderRow } from '../../store/orders.ts'
import type { RunRow } from '../../store/runs.ts'
import { recordK3sChange } from './k3s-changes.ts'
import type { MutableFleetState, FleetState } from './fleet-state.ts'
import { forgetPendingPlans } from './pending-plans.ts'

/** For changes that have no in-memory counterpart. */
const databaseOnly = (): void => undefined

/**
 * When a new cluster reuses a deleted cluster's name, moves the old backups to `earlierBackups`, so that the
 * new cluster starts with none.
 */
const transferClusterName = (
  { backups, backupOwners, earlierBackups }: MutableFleetState,
  cluster: ChangeRows['clusters'],
): void => {
  const uid = backupOwners.get(cluster.name) ?? cluster.uid
  backupOwners.set(cluster.name, cluster.uid)
  if (uid === cluster.uid) return
  for (const [key, backup] of backups)
    if (backup.snapshot.cluster === cluster.name) {
      backups.delete(key)
      earlierBackups.set(backupKey(uid, backup.snapshot.name), { ...backup, uid })
    }
}

/** A host's late report can still update a run that is no longer recent. */
const applyRun = ({ runs, recentRuns, specRuns, clusters }: MutableFleetState, run: RunRow): void => {
  const { specRun } = clusters.get(run.cluster) ?? {}
  if (specRun === run.id) specRuns.set(run.cluster, run)
  const before = recentRuns.get(run.cluster) ?? []
  const isNew = run.endedAt === null && before.every(({ id }) => id !== run.id)
  const recent = isNew
    ? [
        ...before.filter(({ id, kind, endedAt }) => endedAt === null || (id === specRun && kind === 'spec')),
        run,
      ]
    : before.map((one) => (one.id === run.id ? run : one))
  recentRuns.set(run.cluster, recent)
  const front = recent.findLast(({ endedAt }) => endedAt === null) ?? runs.get(run.cluster) ?? run
  runs.set(run.cluster, front.id === run.id ? run : front)
}

/** How each kind of change is applied to the in-memory state. */
const APPLIERS: { readonly [N in keyof ChangeRows]: (state: MutableFleetState, row: ChangeRows[N]) => void } =
  {
    tokenUses: databaseOnly,
    approvals: forgetPendingPlans,
    discards: forgetPendingPlans,
    stalePlans: forgetPendingPlans,
    settings: databaseOnly,
    secrets: databaseOnly,
    replacedSecrets: databaseOnly,
    fences: databaseOnly,
    apiTokens: databaseOnly,
    hosts: ({ hosts, live, scheduledJobs, unflushedHosts, features, cache }, host) => {
      if (host.state !== 'revoked') return void hosts.set(host.id, host)
      hosts.delete(host.id)
      live.delete(host.id)
      scheduledJobs.delete(host.id)
      unflushedHosts.delete(host.id)
      for (const feature of features.values()) feature.onHostRemoved(host.id)
      cache.hosts.delete(host.id)
    },
    clusters: (state, cluster) => {
      state.clusters.set(cluster.name, cluster)
      transferClusterName(state, cluster)
      forgetPendingPlans(state)
    },
    runs: applyRun,
    orders: ({ orders, k3sChanges }, order) => {
      orders.set(order.id, order)
      recordK3sChange(k3sChanges, order)
    },
    scheduledJobs: ({ scheduledJobs }, order) => {
      const job = scheduledJobOf(order)
      if (job === null || !order.id.startsWith(`${order.host}/sched-`)) return
      const all = [job, ...(scheduledJobs.get(order.host) ?? [])].toSorted(
        (a, b) => b.createdAt - a.createdAt || b.attempt - a.attempt,
      )
      scheduledJobs.set(order.host, all.slice(0, MAX_CACHED_JOBS))
    },
    requests: ({ requests }, request) => {
      if (request.state === 'open') requests.set(request.id, request)
      else requests.delete(request.id)
    },
    rollouts: ({ rollouts }, { rollout }) => {
      if (rollout.approvedAt !== null && rollout.endedAt === null) rollouts.set(rollout.id, rollout)
      else rollouts.delete(rollout.id)
    },
    templates: ({ templates }, { name, record }) => {
      if (record === null) templates.delete(name)
      else templates.set(name, record)
    },
    targets: ({ targets }, { cluster, target }) => void targets.set(cluster, target),
    waits: ({ waiting }, { cluster, since }) => void waiting.set(cluster, since),
    gracePeriods: ({ gracePeriods }, { uid, periods }) => void gracePeriods.set(uid, periods),
    shutdowns: ({ shutdowns }, { uid, record }) => {
      if (record === undefined) shutdowns.delete(uid)
      else shutdowns.set(uid, record)
    },
    backups: ({ backups }, backup) =>
      void backups.set(backupKey(backup.snapshot.cluster, backup.snapshot.name), backup),
    deletedCopies: ({ backups }, { cluster, name }) => void backups.delete(backupKey(cluster, name)),
    deletedEarlierCopies: ({ earlierBackups }, { uid, snapshot }) =>
      void earlierBackups.delete(backupKey(uid, snapshot.name)),
    deletedClusters: (state, name) => {
      const { plans, waiting, orders, recovery, tasks, features, cache } = state
      state.clusters.delete(name)
      state.specRuns.delete(name)
      state.recentRuns.delete(name)
      state.targets.delete(name)
      for (const feature of features.values()) feature.onClusterDeleted(name)
      plans.delete(name)
      cache.view.delete(name)
      cache.observations.delete(name)
      forgetPendingPlans({ cache })
      waiting.delete(name)
      recovery.tokenReads.delete(name)
      for (const { failures } of tasks.values()) failures.delete(name)
      for (const [id, order] of orders)
        if (order.cluster === name && order.endedAt !== null) orders.delete(id)
    },
  }
const CHANGE_KINDS = Object.keys(APPLIERS) as readonly (keyof ChangeRows)[]

const applyRows = <N extends keyof ChangeRows>(
  state: MutableFleetState,
  kind: N,
  rows: readonly ChangeRows[N][],
): void => {
  for (const row of rows) APPLIERS[kind](state, row)
}

/** Only this file may mutate the stored parts of the state. All other code sees them as read-only. */
const asMutable = (state: FleetState): MutableFleetState => state as MutableFleetState

export const notifyHostWatchers = ({ hostWatchers }: FleetState, id: HostId): void => {
  for (const watcher of hostWatchers) watcher(id)
}

/**
 * Applies changes to the in-memory state; `commit` calls it after storing them. Call it directly only for
 * changes that aren't worth a commit, because a restart reverts them.
 */
export const applyChanges = (state: FleetState, changes: Changes): void => {
  for (const kind of CHANGE_KINDS) applyRows(asMutable(state), kind, changes[kind] ?? [])
  for (const { id } of changes.hosts ?? []) notifyHostWatchers(state, id)
  for (const order of changes.orders ?? []) for (const watcher of state.orderWatchers) watcher(order)
}

/** Sets a backup of the cluster with this UID, which may be an earlier cluster of its name. */
export const putBackup = (state: FleetState, uid: string, backup: ChangeRows['backups']): void => {
  const { backups, backupOwners, earlierBackups } = asMutable(state)
  const { cluster, name } = backup.snapshot
  if (backupOwners.getOrInsert(cluster, uid) === uid) backups.set(backupKey(cluster, name), backup)
  else earlierBackups.set(backupKey(uid, name), { ...backup, uid })
}

/** Evicts orders that are no longer needed from memory. They stay in the database. */
export const evictOrders = (state: FleetState, orders: readonly OrderRow[]): void => {
  for (const { id } of orders) asMutable(state).orders.delete(id)
}
