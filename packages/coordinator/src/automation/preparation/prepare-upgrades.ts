// Has the hosts download a cluster's next upgrade before its window, and what a stopped run has failed to
// download. It opens no run, so it blocks no other work.
import { createMessage, type HostId, NO_CLUSTER, type PlannerInput, type Time } from '@drover/protocol'
import { buildPlannerInput } from '../../clusters/planner-input.ts'
import { makeAction } from '../../core/planner/actions/action.ts'
import { downloadsByHost, isPreparationDue, resultAfter } from '../../core/releases/preparation.ts'
import { isOrderEnded } from '../../core/run/order.ts'
import type { Context } from '../../fleet/context.ts'
import { mayGoAhead } from '../../fleet/state/activity.ts'
import { defineFeatureState } from '../../fleet/state/feature-state.ts'
import { isOffline } from '../../fleet/state/queries.ts'
import type { Task } from '../../fleet/task.ts'
import { findOrder } from '../../hosts/orders/await-order.ts'
import { submitOrder } from '../../hosts/orders/submit-order.ts'
import { type Preparation, preparationsOf } from '../../hosts/releases/preparations.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { findUpcomingUpgrade, type UpcomingUpgrade } from './upcoming-upgrade.ts'

const TASK_NAME = 'prepare-upgrades'
/** With `origin: cache`, all these downloads use the coordinator's line. */
const MAX_PARALLEL_HOSTS = 20
/** Members, their agents and what upstream answers can change while an upgrade waits. */
const REPLAN_MS = 3_600_000

const imageListsOf = defineFeatureState(
  () => new Map<string, { readonly at: Time; readonly images: readonly string[] | null }>(),
)

/** All clusters share one request for each release. A list that can't be read counts as empty. */
const readImages = async ({ state, releases, now }: Context, version: string): Promise<readonly string[]> => {
  const lists = imageListsOf(state)
  const known = lists.get(version)
  if (known === undefined || (known.images === null && now() - known.at >= REPLAN_MS))
    lists.set(version, { at: now(), images: await releases.readImages(version) })
  return lists.get(version)?.images ?? []
}

const readNewImages = async (context: Context, { spec, view }: PlannerInput): Promise<readonly string[]> => {
  const { version, origin } = spec.k3s
  const running = Object.values(view.hosts)
    .flatMap(({ own }) => own.k3s?.runs ?? [])
    .find((one) => one !== version)
  if (origin !== 'release' || running === undefined) return []
  const old = await readImages(context, running)
  return (await readImages(context, version)).filter((image) => !old.includes(image))
}

const planPreparation = async (
  context: Context,
  { name }: ClusterRow,
  { key, resolve, downloads, stoppedRun }: UpcomingUpgrade,
): Promise<Preparation> => {
  const preparations = preparationsOf(context.state)
  if (preparations.get(name)?.key !== key) preparations.delete(name)
  const before = preparations.get(name)
  if (before !== undefined && context.now() - before.plannedAt < REPLAN_MS) return before
  const config = await resolve()
  if (typeof config === 'string') throw new Error(config)
  const input = buildPlannerInput(context, name, { spec: config.spec, resolved: config.resolved })
  const preparation: Preparation = {
    openOrders: new Map(),
    results: new Map(),
    ...before,
    key,
    version: config.spec.k3s.version,
    plannedAt: context.now(),
    stoppedRun,
    downloads: downloads ?? downloadsByHost(input, await readNewImages(context, input)),
  }
  preparations.set(name, preparation)
  return preparation
}

const collectResults = async (context: Context, { openOrders, results }: Preparation): Promise<void> => {
  for (const [host, id] of openOrders) {
    const outcome = (await findOrder(context, id))?.state
    if (outcome !== undefined && !isOrderEnded(outcome)) continue
    openOrders.delete(host)
    const result = resultAfter(results.get(host), outcome, context.now())
    if (result !== undefined) results.set(host, result)
  }
}

const mayOrder = ({ state }: Context, cluster: string, host: HostId): boolean => {
  const busy = state.orders
    .where('cluster', NO_CLUSTER)
    .filter(
      (order) => order.kind === 'binary.prepare' && order.endedAt === null && !isOffline(state, order.host),
    )
  return (
    mayGoAhead(state, cluster, 'needs-rest') &&
    !isOffline(state, host) &&
    busy.length < MAX_PARALLEL_HOSTS &&
    busy.every((order) => order.host !== host)
  )
}

const prepareUpgrade = async (context: Context, cluster: ClusterRow): Promise<void> => {
  const upgrade = findUpcomingUpgrade(context, cluster)
  if (upgrade === null) return void preparationsOf(context.state).delete(cluster.name)
  const preparation = await planPreparation(context, cluster, upgrade)
  await collectResults(context, preparation)
  const { downloads, results, openOrders } = preparation
  const isAwaited = upgrade.stoppedRun !== undefined
  if (isAwaited && results.values().some(({ state }) => state === 'prepared')) context.wake(cluster.name)
  const due = [...downloads].filter(
    ([host]) => !openOrders.has(host) && isPreparationDue(results.get(host), context.now(), isAwaited),
  )
  // Inside the window, the run's own download is about to start.
  if (due.length === 0 || upgrade.isWindowOpen()) return
  await context.withLock(async () => {
    for (const [host, files] of due) {
      const isRunning = context.state.hosts.get(host)?.facts?.value.facts.k3s?.state === 'active'
      if (!(isRunning || isAwaited) || !mayOrder(context, cluster.name, host)) continue
      const params = { ...files, unpack: upgrade.mayUnpack }
      const action = makeAction(['binary.prepare', host], params, createMessage('why.binary.prepare'))
      openOrders.set(host, await submitOrder(context, action, { cluster: null, by: TASK_NAME }))
    }
  })
}

export const PREPARE_UPGRADES_TASK: Task = {
  name: TASK_NAME,
  summary: 'Has hosts download their next k3s upgrade and its images before the maintenance window',
  everyMs: 10_000,
  heldAfterRestore: true,
  isDue: (context, cluster) =>
    preparationsOf(context.state).has(cluster.name) || findUpcomingUpgrade(context, cluster) !== null,
  perCluster: prepareUpgrade,
}
