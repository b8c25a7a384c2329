import { createMessage, STEPS } from '@drover/protocol'
import { makeAction } from '../../core/planner/actions/action.ts'
import { type OrderState, orderFailureOf } from '../../core/run/order.ts'
import { commit } from '../../fleet/commit.ts'
import type { Context } from '../../fleet/context.ts'
import { declaredOffNodesOf } from '../../fleet/state/declared-off.ts'
import { isSuperseded } from '../../fleet/state/recovery.ts'
import type { Task } from '../../fleet/task.ts'
import { awaitOrder } from '../../hosts/orders/await-order.ts'
import { submitOrder } from '../../hosts/orders/submit-order.ts'
import { tryEachServer } from '../../hosts/queries/try-each-server.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { requireServers } from './servers.ts'

const TASK_NAME = 'reinstate-hosts'

const returnedNodesOf = ({ state }: Context, cluster: ClusterRow): readonly string[] =>
  isSuperseded(state)
    ? []
    : declaredOffNodesOf(state, cluster).flatMap(({ name, ready }) => (ready ? [name] : []))

/** Tries one server after another, because a host's policy may deny the step. Returns why all failed, or null. */
const reinstate = async (
  context: Context,
  cluster: ClusterRow,
  { node, signal }: { readonly node: string; readonly signal: AbortSignal },
): Promise<string | null> => {
  const { servers, claim } = requireServers(context.state, cluster)
  const why = createMessage('why.reinstate.returned', { host: node })
  const run = async (server: (typeof servers)[number]): Promise<OrderState> => {
    const action = makeAction(['node.reinstate', server.id], { ...claim, node }, why)
    const id = await context.withLock(() => submitOrder(context, action, { cluster, by: TASK_NAME }))
    return awaitOrder(context, id, signal)
  }
  const outcome = (await tryEachServer(servers, run, ({ kind }) => kind === 'done')).at(-1)
  if (outcome?.kind !== 'done') return outcome === undefined ? null : orderFailureOf(outcome)
  const event = { at: context.now(), cluster: cluster.name, said: why }
  if (STEPS['node.reinstate'].result.safeParse(outcome.result).data?.wasOff === true)
    await context.withLock(() => commit(context, { events: [event] }))
  return null
}

/**
 * This task acts only on the servers' reports, not on stored data, so it isn't paused after a database
 * restore.
 */
export const REINSTATE_TASK: Task = {
  name: TASK_NAME,
  summary: 'Removes the out-of-service taint from hosts that were declared off and are back',
  everyMs: 2000,
  isDue: (context, cluster) => returnedNodesOf(context, cluster).length > 0,
  perCluster: async (context, cluster, signal) => {
    const failures: string[] = []
    for (const node of returnedNodesOf(context, cluster)) {
      const failure = await reinstate(context, cluster, { node, signal })
      if (failure !== null) failures.push(failure)
    }
    if (failures.length > 0) throw new Error(failures.join('; '))
  },
}
