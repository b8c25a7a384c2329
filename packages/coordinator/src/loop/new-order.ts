import {
  type Action,
  canonicalJson,
  type Json,
  type Order,
  type OrderId,
  sealContextOf,
  type Settled,
} from '@drover/protocol'
import { sealSecret, signOrder, toText, fromText, utf8 } from '@drover/protocol/node'
import type { Context } from '../context.ts'
import { stepOf } from '../core/planner/actions/step-of.ts'
import { withLostHosts } from '../core/planner/servers/lost-hosts.ts'
import { settledWithoutRemoved } from '../core/planner/servers/without-removed-hosts.ts'
import { orderLifetime } from '../core/run/order-deadline.ts'
import { newId } from '../new-id.ts'
import type { HostRow } from '../store/hosts.ts'
import type { OrderRow } from '../store/orders.ts'
import type { Fence } from '../store/settings.ts'
import { caFor, clusterCa } from '../world/cluster-ca.ts'
import { planInput } from './make-forecast.ts'
import { tokensSealTo } from './adopted-tokens.ts'
import { orderParams } from './order-params.ts'
import { orderSecret } from './order-secret.ts'
import { textIn } from './text-in.ts'

/** Agents of version 0.1.0 require `ttlMs` in every order, although no agent uses it. */
const LIVES_FOR_OLD_AGENTS = 7_200_000

const READS_TOKENS: ReadonlySet<Action['kind']> = new Set(['k3s.adopt', 'tokens.read'])

export type OrderCause = {
  readonly action: Action
  readonly cluster: string
  readonly incarnation: number
  readonly run: string | null
  readonly forecast: string | null
  readonly attempt: number
  readonly requestedBy: string
  /** The fence, already incremented for this order. */
  readonly fence: Fence
}

/** Builds and signs one order, with its secrets sealed to the host. Its fence must be stored with it. */
export const newOrder = async (context: Context, cause: OrderCause): Promise<OrderRow> => {
  const { action, cluster } = cause
  const host = context.world.hosts.get(action.host)
  if (host === undefined) throw new Error(`there is no host ${action.host}`)
  const now = context.now()
  const id = newId('ord') as OrderId
  const notAfter = now + orderLifetime(action.class)
  const request = textIn(action.params, 'request')
  const order: Order = {
    id,
    run: cause.run as Order['run'],
    request: request as Order['request'],
    cluster: cluster as Order['cluster'],
    audience: action.host,
    kind: action.kind,
    params: orderParams(action, {
      settled: settledNow(context, cluster),
      ca: caNow(context, cluster, host),
      capability: host.capability,
    }),
    incarnation: cause.incarnation,
    epoch: context.epoch,
    fence: cause.fence,
    attempt: cause.attempt,
    createdAt: now,
    notAfter,
    ttlMs: LIVES_FOR_OLD_AGENTS,
    forecast: cause.forecast,
    requestedBy: cause.requestedBy,
    sealed: await sealAll(context, {
      action,
      host,
      cluster,
      order: { id, cluster: cluster as Order['cluster'], audience: action.host, notAfter },
    }),
    answerTo: READS_TOKENS.has(action.kind) ? tokensSealTo(context.keys.kek, id) : answerTo(context, request),
  }
  const signed = signOrder(utf8(canonicalJson(order as unknown as Json)), context.keys.signing)
  return {
    id,
    run: cause.run,
    request,
    cluster,
    host: action.host,
    kind: action.kind,
    actionKey: action.key,
    class: action.class,
    change: action.change,
    attempt: cause.attempt,
    state: { kind: 'queued' },
    bytes: fromText(signed.order) ?? new Uint8Array(),
    signature: fromText(signed.signature) ?? new Uint8Array(),
    createdAt: now,
    endedAt: null,
  }
}

/** Returns a cluster's resolved config as the planner sees it, without the hosts that have left. */
const settledNow = (context: Context, name: string): Settled | null => {
  const cluster = context.world.clusters.get(name)
  if (cluster === undefined) return null
  const { spec, settled } = cluster
  if (settled.leaving === undefined && settled.lost === undefined) return settled
  const input = planInput(context, name, { spec, settled, hosts: 'members', requests: [] })
  return settledWithoutRemoved(withLostHosts(input))
}

const caNow = ({ world }: Context, name: string, host: HostRow): string | null => {
  const cluster = world.clusters.get(name)
  return cluster === undefined ? null : caFor(clusterCa(world, cluster.settled), host)
}

/** Encodes an order and its signature for the wire. */
export const orderText = (order: OrderRow): { order: string; signature: string } => ({
  order: toText(order.bytes),
  signature: toText(order.signature),
})

const answerTo = (context: Context, request: string | null): string | null =>
  request === null ? null : textIn(context.world.requests.get(request)?.params, 'sealTo')

type Sealing = {
  readonly action: Action
  readonly host: HostRow
  readonly cluster: string
  readonly order: Pick<Order, 'id' | 'cluster' | 'audience' | 'notAfter'>
}

const sealAll = async (context: Context, about: Sealing): Promise<Record<string, string>> => {
  const sealed: Record<string, string> = {}
  for (const name of stepOf(about.action.kind).secrets(about.action.params)) {
    const secret = await orderSecret(context, {
      cluster: about.cluster,
      order: about.order.id,
      action: about.action,
      name,
    })
    sealed[name] = toText(await sealSecret(secret, sealContextOf(about.order, name), about.host.sealKey))
  }
  return sealed
}
