import type { Time } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import { automaticDefragTrigger, type Defrag } from '../../core/etcd/defrag.ts'
import { defragOf, etcdDefragsOf } from './defrag-state.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { wakeTask } from '../../fleet/state/tasks.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { memoizeByIdentity } from '../../system/memoize.ts'
import type { Task } from '../../fleet/task.ts'
import { readEtcdCluster, usesEtcd } from './read-cluster.ts'
import { advanceDefrag, DEFRAG_TASK_NAME, refusalOf, startDefrag } from './run-defrag.ts'

/** Space that is freed during a burst of writes fills up again, so a trigger must last this long. */
const SETTLE_MS = 120_000
const MIN_INTERVAL_MS = 3_600_000

/** Since when each cluster has had a trigger, by name. */
const triggeredSince = memoizeByIdentity((_state: FleetState) => new Map<string, Time>())

const isRunning = (state: FleetState, cluster: ClusterRow): boolean =>
  defragOf(state, cluster)?.state === 'running'

const advanceAll = async (context: Context): Promise<void> => {
  const { state } = context
  for (const [name, defrag] of etcdDefragsOf(state)) {
    if (defrag.state !== 'running') continue
    await context.withLock(async () => {
      const cluster = state.clusters.get(name)
      if (cluster !== undefined && defragOf(state, cluster) === defrag)
        await advanceDefrag(context, cluster, defrag)
      else if (etcdDefragsOf(state).get(name) === defrag) etcdDefragsOf(state).delete(name)
    })
    wakeTask(state, DEFRAG_TASK_NAME)
  }
}

export const DEFRAG_TASK: Task = {
  name: DEFRAG_TASK_NAME,
  summary: 'Sends the next step of each running defragmentation of etcd',
  everyMs: 60_000,
  atStart: true,
  run: advanceAll,
}

/**
 * Whether another defragmentation may start. The minimum interval doesn't apply if the last defragmentation
 * succeeded and etcd has filled up since.
 */
const mayRepeat = (last: Defrag | undefined, isFull: boolean, now: Time): boolean =>
  last === undefined || (isFull && last.state === 'done') || now - (last.endedAt ?? now) >= MIN_INTERVAL_MS

/** Returns the trigger of a defragmentation that may start now, or null. */
const dueTrigger = (
  { state, now }: Context,
  cluster: ClusterRow,
): ReturnType<typeof automaticDefragTrigger> => {
  if (!usesEtcd(state, cluster) || isRunning(state, cluster)) return null
  const etcd = readEtcdCluster(state, cluster, now())
  const seen = triggeredSince(state)
  const trigger = automaticDefragTrigger(etcd, cluster.spec, now())
  const since = seen.get(cluster.name) ?? now()
  if (trigger === null) seen.delete(cluster.name)
  else seen.set(cluster.name, since)
  const isDue = now() - since >= SETTLE_MS && mayRepeat(defragOf(state, cluster), etcd.isFull, now())
  return isDue && !etcd.isChanging && refusalOf(state, etcd) === null ? trigger : null
}

export const AUTOMATIC_DEFRAG_TASK: Task = {
  name: 'check-etcd-space',
  summary: 'Starts to defragment etcd where that is worth it',
  everyMs: 30_000,
  heldAfterRestore: true,
  isDue: (context, cluster) => dueTrigger(context, cluster) !== null,
  perCluster: (context, { name }) =>
    context.withLock(async () => {
      const cluster = context.state.clusters.get(name)
      const trigger = cluster === undefined ? null : dueTrigger(context, cluster)
      if (cluster === undefined || trigger === null) return
      triggeredSince(context.state).delete(name)
      await startDefrag(context, cluster, { trigger, requestedBy: 'etcd.defrag in the spec' })
    }),
}
