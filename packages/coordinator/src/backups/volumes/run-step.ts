import {
  type Action,
  createMessage,
  DroverError,
  type Json,
  type StepKind,
  type StepParams,
  isBelowFloor,
} from '@drover/protocol'
import { makeAction } from '../../core/planner/actions/action.ts'
import type { Context } from '../../fleet/context.ts'
import { archOf } from '../../fleet/state/queries.ts'
import { volumesOf } from './volume-state.ts'
import { canTakeOrders } from '../../hosts/agent-updates/host-states.ts'
import { orderFailureOf } from '../../core/run/order.ts'
import { awaitOrder } from '../../hosts/orders/await-order.ts'
import { abandonOrder } from '../../hosts/orders/expire-orders.ts'
import { submitUnlessOpen } from '../../hosts/orders/submit-order.ts'
import { findRestic } from '../../hosts/releases/restic-artifact.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { isStall, type Watched, watchWork } from './watch-work.ts'
import { oldAgentError } from '../../core/planner/agent-support.ts'

/** Work for one cluster's volumes. `by` is the user who has asked for it. */
export type VolumeJob = Watched & {
  readonly context: Context
  readonly cluster: ClusterRow
  readonly by?: string
}

/** Runs part of a job under the limits for its age. `name` is the subject of the message if one ends it. */
export const watchJob = <T>(
  job: VolumeJob,
  name: string,
  work: (job: VolumeJob) => Promise<T>,
): Promise<T> => {
  const { context, cluster, signal } = job
  const { watches } = volumesOf(context.state, cluster)
  return watchWork({ watches, name, now: context.now, signal }, (watched) => work({ ...job, ...watched }))
}

/** Throws unless a host can run restic now. Returns the hash of its program. */
export const requireRestic = ({ context }: VolumeJob, host: HostRow): Promise<string> => {
  if (isBelowFloor(host)) throw oldAgentError(host)
  if (!canTakeOrders(context.state, host))
    throw new DroverError('host.offline', `${host.name} is unreachable`)
  return findRestic(context, archOf(host))
}

/**
 * Returns a text that changes while an order makes progress. Waiting for another step in its host's queue
 * counts as progress, because that step has its own limit.
 */
const progressOf = ({ context: { state, now }, cluster }: VolumeJob, host: HostRow, id: string): string => {
  const running = state.orders
    .where('host', host.id)
    .filter((order) => order.kind.startsWith('volume.') && 'detail' in order.state)
  const own = state.orders.get(id)?.state
  if (own === undefined || !('detail' in own)) return running.length > 0 ? String(now()) : ''
  return `${own.kind} ${own.detail} ${String(volumesOf(state, cluster).receivedBytes)}`
}

/** Sends a step, and returns its result or throws its error. */
export const runStep = async <K extends StepKind>(
  job: VolumeJob,
  [kind, host]: readonly [K, HostRow],
  params: StepParams<K>,
): Promise<Json> => {
  const { context, cluster, signal, by = 'volumeBackups in the spec' } = job
  const { state } = context
  const action = makeAction([kind, host.id], params, createMessage('why.volume.backup')) as Action
  const id = await context.withLock(async () => {
    signal.throwIfAborted()
    const current = kind === 'volume.copy' ? null : state.clusters.get(cluster.name)
    if (current === undefined || (current !== null && current.uid !== cluster.uid))
      throw new DroverError('resource.unknown', 'the cluster was deleted')
    return submitUnlessOpen(context, action, { cluster: current, by })
  })
  const { active } = volumesOf(state, cluster)
  if (active !== null && kind === 'volume.backup') active.order = id
  job.progress?.follow(() => progressOf(job, host, id))
  const outcome = await awaitOrder(context, id, signal).catch(async (error: unknown) => {
    // The order's ticket ends with it, which makes the host end restic.
    if (isStall(error) && kind.startsWith('volume.')) await abandonOrder(context, id)
    throw error
  })
  if (outcome.kind === 'done') return outcome.result
  const code = 'code' in outcome ? outcome.code : 'volume.failed'
  throw new DroverError(code, `on ${host.name}, ${orderFailureOf(outcome) ?? 'the step was withdrawn'}`)
}
