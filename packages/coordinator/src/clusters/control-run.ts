import { DroverError, formatNameList, type Message, createMessage } from '@drover/protocol'
import { commit } from '../fleet/commit.ts'
import type { ChangeDeps, Context, PlanningDeps } from '../fleet/context.ts'
import { canRetryRun, isRunActive, isRunOver, transitionRun } from '../core/run/run.ts'
import type { Changes } from '../store/changes.ts'
import type { ClusterRow } from '../store/clusters.ts'
import type { RunRow } from '../store/runs.ts'
import { clearFirewallTrials } from '../fleet/state/firewall-trial.ts'
import {
  hostByName,
  mayContinue,
  memberIdsIn,
  openRunOf,
  openRunsOf,
  recentRunsOf,
} from '../fleet/state/queries.ts'
import { requestInventoryRefresh } from '../hosts/queries/request-reports.ts'
import { supersedeQueuedOrders } from '../hosts/orders/dispatch.ts'
import { skipWorkloadWaits } from './workloads/watch.ts'
import { yieldTo } from '../core/run/open-runs.ts'
import { changesBeneath } from './plans/other-runs.ts'

type Deps = ChangeDeps & PlanningDeps & Pick<Context, 'hostWaitTimeoutMs' | 'hub'>

/** Cancels a run. Steps already running on hosts finish, and nothing new is sent. */
export const cancelRun = (context: Deps, found: RunRow, by: string): Promise<RunRow> =>
  context.withLock(async () => {
    const run = currentRun(context, found)
    if (run.state.kind === 'cancelled') return run
    if (isRunOver(run)) throw notOpenError(run)
    const cancelled: RunRow = {
      ...run,
      ...transitionRun(run, { kind: 'cancelled', by }),
      endedAt: context.now(),
    }
    return commitRun(context, cancelled, {
      ...changesBeneath(context, cancelled),
      orders: supersedeQueuedOrders(context, run, run.id),
      clusters: withoutForcedDrain(context, run),
      message: createMessage('run.cancelled', { who: by }),
    })
  })

/**
 * Pauses a run. Steps already running on hosts finish, and nothing new is sent until the operator resumes it.
 * It stays open, even across a coordinator restart.
 */
export const pauseRun = (context: Deps, found: RunRow, by: string): Promise<RunRow> =>
  context.withLock(async () => {
    const run = currentRun(context, found)
    const paused: RunRow = { ...run, ...transitionRun(run, { kind: 'paused', by }) }
    if (paused.state.kind !== 'paused') throw notOpenError(run)
    if (paused.state === run.state) return run
    const superseded = supersedeQueuedOrders(context, run, run.id)
    return commitRun(context, paused, {
      orders: superseded,
      message: createMessage('run.paused', { who: by }),
    })
  })

export const resumeRun = async (context: Deps, found: RunRow): Promise<RunRow> => {
  const run = currentRun(context, found)
  if (!isRunActive(run) && run.state.kind !== 'paused')
    throw new DroverError('run.not-open', `run ${run.id} isn't paused: it is ${run.state.kind}`)
  return retryRun(context, run)
}

/**
 * Continues a run that needs attention, failed or was cancelled: failed steps may be retried and wait timers
 * restart. `force` names a host whose pods are deleted, for the rest of this run, if they block a drain.
 */
export const retryRun = (context: Deps, found: RunRow, force: string | null = null): Promise<RunRow> =>
  context.withLock(async () => {
    const run = currentRun(context, found)
    if (isRunActive(run) && force === null) return run
    const cluster = context.state.clusters.get(run.cluster)
    if (!canRetryRun(run) || !mayContinue(context.state, run) || cluster === undefined)
      throw notRetriableError(run)
    const resumed: RunRow = { ...run, ...transitionRun(run, { kind: 'retried' }), endedAt: null }
    const open = recentRunsOf(context.state, run.cluster).filter((one) => one === run || one.endedAt === null)
    const front = open.at(-1) as RunRow
    if (front !== run) return retryBeneath(context, resumed, { front, force })
    // A run that had ended goes before those that have continued since.
    const overtaken = run.endedAt === null ? [] : open.slice(0, -1)
    const updated = await commitRun(context, resumed, {
      runs: overtaken.map((one) => yieldTo(one, run.kind)),
      orders: overtaken.flatMap((one) => supersedeQueuedOrders(context, one, run.id)),
      waits: [{ cluster: run.cluster, since: new Map() }],
      clusters: force === null ? [] : [withForcedDrain(context, cluster, force)],
      message:
        force === null
          ? createMessage('run.resumed', {})
          : createMessage('run.resumed.force', { host: force }),
    })
    clearFirewallTrials(context.state.trials, run.cluster)
    // The operator may have just fixed the cause, so refresh the hosts' inventories.
    await requestInventoryRefresh(context, memberIdsIn(cluster.resolved.roles))
    return updated
  })

/**
 * Lets a run continue without the workloads or volumes that it is waiting for. A run that has stopped must
 * also be retried.
 */
export const skipRunWait = (context: Deps, found: RunRow): Promise<void> =>
  context.withLock(async () => {
    const run = currentRun(context, found)
    if (!mayContinue(context.state, run)) throw notOpenError(run)
    const front = openRunOf(context.state, run.cluster) ?? run
    if (front.id !== run.id) throw beneathError(run, front)
    const hosts = await skipWorkloadWaits(context, run)
    if (hosts.length > 0)
      await commitRun(context, run, {
        message: createMessage('run.skipped-wait', { hosts: formatNameList(hosts) }),
      })
    else if (isRunActive(run))
      throw new DroverError(
        'resource.conflict',
        `run ${run.id} isn't waiting for workloads or volumes: see drover status ${run.cluster}`,
      )
  })

const notOpenError = (run: RunRow, hint = ''): DroverError =>
  new DroverError('run.not-open', `run ${run.id} is ${run.state.kind}${hint}`)

const notRetriableError = (run: RunRow): DroverError =>
  notOpenError(run, isRunActive(run) ? ': a drain can be forced once the run needs attention' : '')

/** A forced drain is part of the cluster's config, so it would apply to the run in front. */
const retryBeneath = (
  context: Deps,
  run: RunRow,
  { front, force }: { readonly front: RunRow; readonly force: string | null },
): Promise<RunRow> => {
  if (force !== null) throw beneathError(run, front)
  return commitRun(context, yieldTo(run, front.kind), { message: createMessage('run.resumed', {}) })
}

const beneathError = (run: RunRow, front: RunRow): DroverError =>
  new DroverError(
    'resource.conflict',
    `run ${front.id} goes before run ${run.id}: try again once that has ended, or stop it with drover cancel ${front.id}`,
  )

/** A drain that was forced for a cancelled run isn't forced for the run that continues in its place. */
const withoutForcedDrain = ({ state }: Deps, run: RunRow): readonly ClusterRow[] => {
  const cluster = state.clusters.get(run.cluster)
  if (cluster?.resolved.forced === undefined || openRunsOf(state, run.cluster).indexOf(run) < 1) return []
  const { forced: _forced, ...resolved } = cluster.resolved
  return [{ ...cluster, resolved }]
}

/** Returns the cluster with a forced drain set for the named host. Throws if the host isn't a member. */
const withForcedDrain = ({ state }: Deps, cluster: ClusterRow, name: string): ClusterRow => {
  const { roles, forced = [] } = cluster.resolved
  const id = hostByName(state, name)?.id
  if (id === undefined || !Object.hasOwn(roles, id))
    throw new DroverError('request.invalid', `${name} isn't a host of cluster ${cluster.name}`)
  return { ...cluster, resolved: { ...cluster.resolved, forced: [...new Set([...forced, id])] } }
}

/** Returns the run's current row, because the caller looked it up before acquiring the lock. */
const currentRun = (context: Deps, found: RunRow): RunRow =>
  recentRunsOf(context.state, found.cluster).find(({ id }) => id === found.id) ?? found

type RunChanges = Changes & { readonly message: Message }

const commitRun = async (
  context: Deps,
  run: RunRow,
  { message, runs = [], events = [], ...changes }: RunChanges,
): Promise<RunRow> => {
  const event = { at: context.now(), cluster: run.cluster, run: run.id, said: message }
  await commit(context, { ...changes, runs: [run, ...runs], events: [event, ...events] })
  context.wake(run.cluster)
  return run
}
