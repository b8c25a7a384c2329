import { join } from 'node:path'
import { DAY_MS, type HostId, MINUTE_MS, type Time } from '@drover/protocol'
import { backupPathOf, backupSeriesOf } from '@drover/protocol/backups'
import type { OrderRow } from '../../store/orders.ts'
import { installationIdOf } from '../archives/archive-keys.ts'
import { readIsDeleted } from '../snapshots/deleted-backups.ts'
import type { Context, OrderDeps } from '../../fleet/context.ts'
import type { SeriesPlacement } from '../../core/backups/place-copies.ts'
import { localArchives } from '../archives/local-archives.ts'
import { isBackgroundOrder, isClusterOrder } from '../../fleet/state/orders.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { type CopyHolder, hostCopyStateOf } from '../catalog/host-copy-state.ts'
import { HOST_COPIES_TASK } from '../../fleet/state/tasks.ts'
import { isDbRestoreUnconfirmed } from '../../fleet/state/recovery.ts'
import { readClusterIdentities } from '../../store/cluster-identities.ts'
import { readMachineIdHash } from '../../system/machine-id.ts'
import { isCopyable, publishLocations } from './copy-status.ts'
import { type CopyPass, nextCopyWork } from './next-order.ts'
import { type OwnRelease, readOwnRelease } from './own-release.ts'
import { recordOrderResult } from './record-results.ts'
import { findLocalHosts, isReachable, seriesOfCluster, updatePlacement } from './update-placement.ts'
import { type CacheEntry, validCacheEntry } from '../../system/cache-entry.ts'
import { recheckIntervalOf } from '../../fleet/state/recheck-interval.ts'
import { readSettingOrDefault } from '../../store/settings.ts'
import { submitOrder } from '../../hosts/orders/submit-order.ts'
import { checkChallengeAnswers } from './challenges.ts'
import type { Task } from '../../fleet/task.ts'
import { mayGoAhead } from '../../fleet/state/activity.ts'

type Deps = OrderDeps & Pick<Context, 'assets'>

/** Limits the load on the coordinator. An order stops counting after a while, so slow hosts hold up no others. */
const TRANSFERS = { max: 16, countForMs: MINUTE_MS / 2 } as const
/**
 * How long copying pauses for a cluster's hosts after a run starts, which is enough for most runs. After
 * that, only the hosts that are executing a step are skipped.
 */
const YIELD_TO_RUN_MS = 2 * MINUTE_MS
/** A command checks the cluster right after its run, and its user is waiting. */
const YIELD_AFTER_RUN_MS = 10_000
const FIRST_CHALLENGE_AFTER_MS = 10 * MINUTE_MS
/** How many passes run for each update of the placement, while no order is open. */
const PASSES_PER_PLACEMENT = 4
const DELETED_CLUSTER_RETENTION_MS = 30 * DAY_MS

/** The inputs of a pass that rarely change, and are read only once or once a day. */
type ReconcileInputs = {
  readonly at: Time
  readonly machineId: string | null
  readonly release: OwnRelease | null
  readonly expired: ReadonlySet<string>
}

const readSurroundings = async (context: Deps, before: ReconcileInputs | null): Promise<ReconcileInputs> => {
  const at = context.now()
  if (before !== null && at - before.at < DAY_MS) return before
  const release = before === null ? await readOwnRelease(context.assets) : before.release
  if (release !== null)
    for (const { name, sha256 } of release.files)
      hostCopyStateOf(context.state).releaseFiles.set(sha256, join(release.folder, name))
  const expired = (await readClusterIdentities(context.db)).filter(
    ({ deletedAt }) => deletedAt !== null && at - deletedAt > DELETED_CLUSTER_RETENTION_MS,
  )
  return { at, release, machineId: await readMachineIdHash(), expired: new Set(expired.map(seriesOfCluster)) }
}

const dutiesOf = (placements: ReadonlyMap<string, SeriesPlacement>): CopyPass['duties'] => {
  const duties = new Map<HostId, string[]>()
  for (const [series, { holders }] of placements)
    for (const host of holders) duties.getOrInsert(host, []).push(series)
  return duties
}

/** A host that reports no copies needn't be asked for their list. */
const newHolder = (hasCopies: boolean, now: Time): CopyHolder => ({
  copies: new Map(),
  unread: [],
  rejected: new Set(),
  fingerprint: null,
  release: null,
  usedBytes: 0,
  listedAt: hasCopies ? null : now,
  nextListAt: now,
  nextChallengeAt: now + FIRST_CHALLENGE_AFTER_MS,
  answers: [],
  caughtAt: null,
  openOrder: null,
  problems: new Map(),
})

/** Tracks the hosts that have copies or should have some, and forgets the removed ones. */
const trackHolders = ({ state, duties, now }: CopyPass): void => {
  const { holders } = hostCopyStateOf(state)
  for (const id of holders.keys()) if (!state.hosts.has(id)) holders.delete(id)
  for (const { id, facts } of state.hosts.values()) {
    if (holders.has(id)) continue
    const hasCopies = facts !== null && facts.value.facts.backupCopies !== null
    if (hasCopies || duties.has(id)) holders.set(id, newHolder(hasCopies, now))
  }
}

/** An upgrade's preparation has a queue of its own, and must not delay backups. */
const isTransfer = (order: OrderRow): boolean => !isClusterOrder(order) && order.kind !== 'binary.prepare'

/** Returns the hosts that a run is changing, and those that still have an order for copies. */
const busyHosts = (state: FleetState, now: Time): ReadonlySet<string> => {
  const { orders, runs, clusters } = state
  const working = [...orders.values()].filter(
    (order) => order.endedAt === null && (isTransfer(order) || !isBackgroundOrder(order)),
  )
  const changing = [...runs.values()].filter(({ cluster, startedAt, endedAt }) =>
    endedAt === null
      ? now - startedAt < YIELD_TO_RUN_MS && !mayGoAhead(state, cluster, 'side-work')
      : Math.abs(now - endedAt) < YIELD_AFTER_RUN_MS,
  )
  return new Set([
    ...working.map(({ host }) => host),
    ...changing.flatMap(({ cluster }) => Object.keys(clusters.get(cluster)?.resolved.roles ?? {})),
  ])
}

const sendOrders = async (context: Deps, pass: CopyPass): Promise<void> => {
  const { state, now } = pass
  const busy = busyHosts(state, now)
  const recent = [...state.orders.values()].filter(
    (order) => isTransfer(order) && order.endedAt === null && now - order.createdAt < TRANSFERS.countForMs,
  )
  let free = TRANSFERS.max - recent.length
  const line = [...hostCopyStateOf(state).holders]
  for (const [host, holder] of line) {
    if (free <= 0) return
    const isIdle = holder.openOrder === null && !busy.has(host) && isReachable(state, host)
    const work = isIdle ? nextCopyWork(pass, { host, holder }) : null
    if (work === null) continue
    free -= 1
    await context.withLock(async () => {
      if (!isReachable(state, host)) return
      const id = await submitOrder(context, work.action, { cluster: null, by: 'backups' })
      holder.openOrder = { id, scope: work.scope }
    })
    // The host goes to the end of the line.
    hostCopyStateOf(state).holders.delete(host)
    hostCopyStateOf(state).holders.set(host, holder)
  }
}

const hasOpenOrders = (state: FleetState): boolean =>
  [...hostCopyStateOf(state).holders.values()].some(({ openOrder }) => openOrder !== null)

/**
 * Returns the function that makes one pass: it applies the hosts' results, chooses the holders, publishes
 * their copies, and sends each its next order.
 */
export const createCopyReconciler = (): ((context: Deps) => Promise<void>) => {
  let surroundings: ReconcileInputs | null = null
  let placed: CacheEntry<ReadonlyMap<string, SeriesPlacement>> | undefined
  let restUntil = 0
  return async (context) => {
    const { state } = context
    const from = context.now()
    const settings = await readSettingOrDefault(context.db, 'backup-hosts')
    // Placements and passes both visit every host, so they run less often in a large fleet.
    const sources = [state.hosts.size, state.clusters.size, JSON.stringify(settings)]
    placed = validCacheEntry(placed, sources, from) ?? undefined
    if (placed !== undefined && from < restUntil && !hasOpenOrders(state)) return
    surroundings = await readSurroundings(context, surroundings)
    const archives = localArchives(state)
    const local = new Map(archives.map((own) => [backupPathOf(own.manifest), own]))
    for (const holder of hostCopyStateOf(state).holders.values())
      await recordOrderResult(context, holder, local)
    placed ??= {
      sources,
      from,
      to: from + recheckIntervalOf(state),
      made: await updatePlacement(context, {
        settings,
        local: findLocalHosts(context, surroundings.machineId),
      }),
    }
    restUntil = from + recheckIntervalOf(state) / PASSES_PER_PLACEMENT
    const pass: CopyPass = {
      state,
      local,
      now: context.now(),
      installation: installationIdOf(context.keys.kek),
      budgetBytes: settings.budgetBytes,
      copyable: Map.groupBy(archives.filter(isCopyable), ({ manifest }) => backupSeriesOf(manifest)),
      duties: dutiesOf(placed.made),
      expired: surroundings.expired,
      release: surroundings.release,
      isDeleted: await readIsDeleted(context),
      mayDelete: !isDbRestoreUnconfirmed(state),
    }
    hostCopyStateOf(state).isDeleted = pass.isDeleted
    trackHolders(pass)
    publishLocations(context, pass)
    await sendOrders(context, pass)
  }
}

export const createHostCopyTasks = (): readonly Task[] => [
  {
    name: HOST_COPIES_TASK,
    summary: "Stores the newest backups and the coordinator's release on other hosts",
    everyMs: 5_000,
    atStart: true,
    heldWhenSuperseded: true,
    run: createCopyReconciler(),
  },
  {
    name: 'check-host-copies',
    summary: "Compares the hosts' proofs that they have their copies with the coordinator's own files",
    everyMs: 10_000,
    run: checkChallengeAnswers,
  },
]
