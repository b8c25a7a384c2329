import { DroverError, type HostId, type Said, say, type Time } from '@drover/protocol'
import { commit } from '../commit.ts'
import type { Context } from '../context.ts'
import { canRetry, isActive, isOver, transitionRun } from '../core/run/run.ts'
import type { Changes } from '../store/changes.ts'
import type { ClusterRow } from '../store/clusters.ts'
import type { RunRow } from '../store/runs.ts'
import { forgetTrials } from '../world/trial.ts'
import { hostByName } from '../world/world.ts'
import { askToLook } from './look-again.ts'
import { queuedOrders } from './queued-orders.ts'

/** Cancels a run. Steps already running on hosts finish, and nothing new is sent. */
export const cancelRun = (context: Context, found: RunRow, by: string): Promise<RunRow> =>
  context.turn(async () => {
    const run = current(context, found)
    if (run.state.kind === 'cancelled') return run
    if (isOver(run)) throw new DroverError('run.not-open', `run ${run.id} is ${run.state.kind}`)
    const cancelled: RunRow = {
      ...run,
      ...transitionRun(run, { kind: 'cancelled', by }),
      endedAt: context.now(),
    }
    const taken = queuedOrders(context, run, run.id)
    return move(context, cancelled, { orders: taken, said: say('run.cancelled', { who: by }) })
  })

/**
 * Pauses a run. Steps already running on hosts finish, and nothing new is sent until the operator resumes it.
 * It remains the cluster's open run, even across a coordinator restart.
 */
export const pauseRun = (context: Context, found: RunRow, by: string): Promise<RunRow> =>
  context.turn(async () => {
    const run = current(context, found)
    if (run.state.kind === 'paused') return run
    if (!isActive(run)) throw new DroverError('run.not-open', `run ${run.id} is ${run.state.kind}`)
    const paused: RunRow = { ...run, ...transitionRun(run, { kind: 'paused', by }) }
    const taken = queuedOrders(context, run, run.id)
    return move(context, paused, { orders: taken, said: say('run.paused', { who: by }) })
  })

export const resumeRun = async (context: Context, found: RunRow): Promise<RunRow> => {
  const run = current(context, found)
  if (!isActive(run) && run.state.kind !== 'paused')
    throw new DroverError('run.not-open', `run ${run.id} isn't paused: it is ${run.state.kind}`)
  return retryRun(context, run)
}

/**
 * Continues a run that needs attention, failed or was cancelled: failed steps may be retried and wait timers
 * restart. `force` names a host whose pods are deleted, for the rest of this run, if they block a drain.
 */
export const retryRun = (context: Context, found: RunRow, force: string | null = null): Promise<RunRow> =>
  context.turn(async () => {
    const run = current(context, found)
    if (isActive(run) && force === null) return run
    const newest = context.world.runs.get(run.cluster)
    const cluster = context.world.clusters.get(run.cluster)
    if (!canRetry(run) || newest?.id !== run.id || cluster === undefined)
      throw new DroverError(
        'run.not-open',
        `run ${run.id} is ${run.state.kind}${isActive(run) ? ': a drain can be forced once the run asks you' : ''}`,
      )
    const resumed: RunRow = { ...run, ...transitionRun(run, { kind: 'retried' }), endedAt: null }
    const moved = await move(context, resumed, {
      waits: [{ cluster: run.cluster, since: new Map<string, Time>() }],
      clusters: force === null ? [] : [withForced(context, cluster, force)],
      said: force === null ? say('run.resumed', {}) : say('run.resumed.force', { host: force }),
    })
    forgetTrials(context.world.trials, run.cluster)
    // The operator may have just fixed the cause, so refresh the hosts' inventories.
    await askToLook(context, Object.keys(cluster.settled.roles) as HostId[])
    return moved
  })

/**
 * Returns the cluster with a host added to those whose drain is forced. Throws if the host isn't a member.
 */
const withForced = ({ world }: Context, cluster: ClusterRow, name: string): ClusterRow => {
  const { roles, forced = [] } = cluster.settled
  const id = hostByName(world, name)?.id
  if (id === undefined || !Object.hasOwn(roles, id))
    throw new DroverError('request.invalid', `${name} isn't a host of cluster ${cluster.name}`)
  return { ...cluster, settled: { ...cluster.settled, forced: [...new Set([...forced, id])] } }
}

/** Returns the run's current row, because the caller looked it up before acquiring the lock. */
const current = (context: Context, found: RunRow): RunRow => {
  const held = context.world.runs.get(found.cluster)
  return held?.id === found.id ? held : found
}

type Along = Pick<Changes, 'orders' | 'waits' | 'clusters'> & { readonly said: Said }

const move = async (context: Context, run: RunRow, { said, ...changes }: Along): Promise<RunRow> => {
  const events = [{ at: context.now(), cluster: run.cluster, run: run.id, said }]
  await commit(context, { ...changes, runs: [run], events })
  context.wake(run.cluster)
  return run
}
