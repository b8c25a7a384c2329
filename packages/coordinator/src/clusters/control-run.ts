import { DroverError, formatNameList, type Message, createMessage, type Time } from '@drover/protocol'
import { commit } from '../fleet/commit.ts'
import type { ChangeDeps, Context, PlanningDeps } from '../fleet/context.ts'
import { canRetryRun, isRunActive, isRunOver, transitionRun } from '../core/run/run.ts'
import type { Changes } from '../store/changes.ts'
import type { ClusterRow } from '../store/clusters.ts'
import type { RunRow } from '../store/runs.ts'
import { clearFirewallTrials } from '../fleet/state/firewall-trial.ts'
import { hostByName, memberIdsIn, openRequests } from '../fleet/state/queries.ts'
import { requestInventoryRefresh } from '../hosts/queries/request-reports.ts'
import { supersedeQueuedOrders } from '../hosts/orders/dispatch.ts'
import { skipWorkloadWaits } from './workloads/watch.ts'
import { interruptedRunOf } from '../core/run/interruptions.ts'
import { withdrawRequest } from '../store/requests.ts'

type Deps = ChangeDeps & PlanningDeps & Pick<Context, 'hostWaitTimeoutMs' | 'hub'>

/** Cancels a run. Steps already running on hosts finish, and nothing new is sent. */
export const cancelRun = (context: Deps, found: RunRow, by: string): Promise<RunRow> =>
  context.withLock(async () => {
    const run = currentRun(context, found)
    if (run.state.kind === 'cancelled') return run
    const waiting = openRequests(context.state, run.cluster).filter((one) => interruptedRunOf(one) === run.id)
    if (waiting.length > 0) {
      const requests = waiting.map((request) => withdrawRequest(request, `${by} has cancelled it`))
      const cancelled: RunRow = { ...run, state: { kind: 'cancelled', by } }
      return commitRun(context, cancelled, { requests, message: createMessage('run.cancelled', { who: by }) })
    }
    if (isRunOver(run)) throw new DroverError('run.not-open', `run ${run.id} is ${run.state.kind}`)
    const cancelled: RunRow = {
      ...run,
      ...transitionRun(run, { kind: 'cancelled', by }),
      endedAt: context.now(),
    }
    const superseded = supersedeQueuedOrders(context, run, run.id)
    return commitRun(context, cancelled, {
      orders: superseded,
      message: createMessage('run.cancelled', { who: by }),
    })
  })

/**
 * Pauses a run. Steps already running on hosts finish, and nothing new is sent until the operator resumes it.
 * It remains the cluster's open run, even across a coordinator restart.
 */
export const pauseRun = (context: Deps, found: RunRow, by: string): Promise<RunRow> =>
  context.withLock(async () => {
    const run = currentRun(context, found)
    const paused: RunRow = { ...run, ...transitionRun(run, { kind: 'paused', by }) }
    if (paused.state.kind !== 'paused')
      throw new DroverError('run.not-open', `run ${run.id} is ${run.state.kind}`)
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
    const newest = context.state.runs.get(run.cluster)
    const cluster = context.state.clusters.get(run.cluster)
    if (!canRetryRun(run) || newest?.id !== run.id || cluster === undefined)
      throw new DroverError(
        'run.not-open',
        `run ${run.id} is ${run.state.kind}${isRunActive(run) ? ': a drain can be forced once the run needs attention' : ''}`,
      )
    const resumed: RunRow = { ...run, ...transitionRun(run, { kind: 'retried' }), endedAt: null }
    const updated = await commitRun(context, resumed, {
      waits: [{ cluster: run.cluster, since: new Map<string, Time>() }],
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
    if (isRunOver(run) || context.state.runs.get(run.cluster)?.id !== run.id)
      throw new DroverError('run.not-open', `run ${run.id} is ${run.state.kind}`)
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

/** Returns the cluster with a forced drain set for the named host. Throws if the host isn't a member. */
const withForcedDrain = ({ state }: Deps, cluster: ClusterRow, name: string): ClusterRow => {
  const { roles, forced = [] } = cluster.resolved
  const id = hostByName(state, name)?.id
  if (id === undefined || !Object.hasOwn(roles, id))
    throw new DroverError('request.invalid', `${name} isn't a host of cluster ${cluster.name}`)
  return { ...cluster, resolved: { ...cluster.resolved, forced: [...new Set([...forced, id])] } }
}

/** Returns the run's current row, because the caller looked it up before acquiring the lock. */
const currentRun = (context: Deps, found: RunRow): RunRow => {
  const latest = context.state.runs.get(found.cluster)
  return latest?.id === found.id ? latest : found
}

type RunChanges = Pick<Changes, 'orders' | 'waits' | 'clusters' | 'requests'> & { readonly message: Message }

const commitRun = async (
  context: Deps,
  run: RunRow,
  { message, ...changes }: RunChanges,
): Promise<RunRow> => {
  const events = [{ at: context.now(), cluster: run.cluster, run: run.id, said: message }]
  await commit(context, { ...changes, runs: [run], events })
  context.wake(run.cluster)
  return run
}
