import { DroverError, ERRORS, STEPS } from '@drover/protocol'
import type { OffDeclaration } from '@drover/protocol/maintenance'
import { fillRemedy } from '../../core/run/fill-remedy.ts'
import type { Context } from '../../fleet/context.ts'
import { nodeNameOfHost, requireHost } from '../../fleet/state/host-name.ts'
import { stepParamsOf } from '../../fleet/state/orders.ts'
import { clusterOfHost } from '../../fleet/state/queries.ts'
import { orderFailureOf } from '../../core/run/order.ts'
import { findOrder } from '../../hosts/orders/await-order.ts'
import type { OrderRow } from '../../store/orders.ts'
import { stringFieldOf } from '../../system/string-field.ts'

/** The fields of a declaration that has no outcome yet. */
export const NO_OUTCOME = { freed: null, message: null, remedy: null } as const

export const isOrderAboutNode = (order: OrderRow, cluster: string, node: string): boolean =>
  (order.kind === 'node.declare-off' || order.kind === 'node.reinstate') &&
  order.cluster === cluster &&
  stringFieldOf(stepParamsOf(order), 'node') === node

const successOf = ({ kind }: OrderRow, result: unknown): Pick<OffDeclaration, 'state' | 'freed'> => {
  if (kind === 'node.declare-off')
    return { state: 'off', freed: STEPS[kind].result.safeParse(result).data ?? null }
  const wasOff = STEPS['node.reinstate'].result.safeParse(result).data?.wasOff
  return { state: wasOff === false ? 'not-off' : 'undone', freed: null }
}

/**
 * Returns the remedy for a failed declaration. Remedies that refer to a run don't apply here. The fallback is
 * to check the status, because an interrupted step may already have changed the taint.
 */
const remedyOf = ({ state }: OrderRow, node: string): string =>
  'code' in state && !ERRORS[state.code].remedy.includes('RUN')
    ? ERRORS[state.code].remedy.replace('node HOST', `node ${node}`)
    : 'See whether the host is declared off with `drover status`, then try again.'

/** Reads a declaration or its withdrawal by the ID of its order. */
export const readDeclaration = async (
  context: Pick<Context, 'db' | 'state'>,
  name: string,
  id: string,
): Promise<OffDeclaration> => {
  const host = requireHost(context.state, name)
  const cluster = clusterOfHost(context.state, host.id)
  const order = await findOrder(context, id)
  const node = cluster === null ? '' : nodeNameOfHost(cluster.resolved, host)
  if (cluster === null || order === null || !isOrderAboutNode(order, cluster.name, node))
    throw new DroverError('resource.unknown', `${name} has no declaration ${id}`)
  const about = { id: order.id as OffDeclaration['id'], host: name, cluster: cluster.name, ...NO_OUTCOME }
  if (order.state.kind === 'done') return { ...about, ...successOf(order, order.state.result) }
  if (order.endedAt === null) return { ...about, state: 'running' }
  const remedy = fillRemedy(remedyOf(order, node), { CLUSTER: cluster.name, HOST: name })
  return { ...about, state: 'failed', message: orderFailureOf(order.state), remedy }
}
