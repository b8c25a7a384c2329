import {
  type Action,
  createMessage,
  DroverError,
  type Json,
  type StepKind,
  type StepParams,
} from '@drover/protocol'
import { makeAction } from '../../core/planner/actions/action.ts'
import type { Context } from '../../fleet/context.ts'
import { volumesOf } from './volume-state.ts'
import { canTakeOrders } from '../../hosts/agent-updates/host-states.ts'
import { awaitOrder, orderFailureOf } from '../../hosts/orders/await-order.ts'
import { submitOrder } from '../../hosts/orders/submit-order.ts'
import { findRestic } from '../../hosts/releases/restic-artifact.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { oldAgentError, supportsVolumes } from './read-claims.ts'

/** Background work for one cluster's volumes. */
export type VolumeJob = {
  readonly context: Context
  readonly cluster: ClusterRow
  readonly signal: AbortSignal
}

export const archOf = ({ inventory }: HostRow): 'amd64' | 'arm64' =>
  inventory.sections.hardware?.os.arch ?? 'amd64'

/** Throws unless a host can run restic now. Returns the hash of its program. */
export const requireRestic = ({ context }: VolumeJob, host: HostRow): Promise<string> => {
  if (!supportsVolumes(host)) throw oldAgentError(host)
  if (!canTakeOrders(context.state, host))
    throw new DroverError('host.offline', `${host.name} is unreachable`)
  return findRestic(context, archOf(host))
}

/** Sends a step, and returns its result or throws its error. */
export const runStep = async <K extends StepKind>(
  { context, cluster, signal }: VolumeJob,
  [kind, host]: readonly [K, HostRow],
  params: StepParams<K>,
): Promise<Json> => {
  const { state } = context
  const action = makeAction([kind, host.id], params, createMessage('why.volume.backup')) as Action
  const id = await context.withLock(async () => {
    signal.throwIfAborted()
    const current = kind === 'volume.copy' ? null : state.clusters.get(cluster.name)
    if (current === undefined || (current !== null && current.uid !== cluster.uid))
      throw new DroverError('resource.unknown', 'the cluster was deleted')
    // A coordinator restart forgets the job but not its order. Reuse that order, because two open orders must
    // not have the same key.
    const earlier = state.orders
      .where('host', host.id)
      .find(({ actionKey, endedAt }) => actionKey === action.key && endedAt === null)
    return earlier?.id ?? submitOrder(context, action, { cluster: current, by: 'volumeBackups in the spec' })
  })
  const { active } = volumesOf(state, cluster)
  if (active !== null && kind === 'volume.backup') active.order = id
  const outcome = await awaitOrder(context, id, signal)
  if (outcome.kind === 'done') return outcome.result
  const code = 'code' in outcome ? outcome.code : 'volume.failed'
  throw new DroverError(code, `on ${host.name}, ${orderFailureOf(outcome) ?? 'the step was withdrawn'}`)
}
