import {
  type Action,
  type AppliedRevision,
  canonicalJson,
  Capability,
  type Json,
  type Order,
  type OrderId,
  orderSecretSealContext,
  paramsForAgent,
  type ResolvedConfig,
} from '@drover/protocol'
import { kubernetesUserOf } from '@drover/protocol/kubeconfig'
import { fromBase64Url, sealSecret, signOrder, toBase64Url, utf8 } from '@drover/protocol/node'
import type { Context, PlanningDeps } from '../../fleet/context.ts'
import { stepDefinitionOf } from '../../core/planner/step-of.ts'
import { withLostHosts } from '../../core/planner/membership/replace-host-lost-hosts.ts'
import { resolvedWithoutRemovedHosts } from '../../core/planner/cluster-state/without-removed-hosts.ts'
import { configInForce } from '../../core/planner/cluster-state/record.ts'
import { orderLifetime } from '../../core/run/order.ts'
import { newId } from '../../system/ids.ts'
import type { HostRow } from '../../store/hosts.ts'
import type { OrderRow } from '../../store/orders.ts'
import type { Fence } from '../../store/settings.ts'
import { caHashForHost, clusterCaOf } from '../../fleet/state/cluster-ca.ts'
import { type EtcdVoters, otherEtcdVotersOf } from '../../fleet/state/etcd-member-list.ts'
import { isRevoked, recordsOf } from '../../fleet/state/kubeconfigs.ts'
import { keptSnapshotsOf } from './kept-snapshots.ts'
import { tokenSealingPublicKey } from './secrets/adopted-tokens.ts'
import { resolveOrderSecret } from './secrets/order-secret.ts'
import { stringFieldOf } from '../../system/string-field.ts'
import { buildPlannerView } from '../../fleet/state/planner-view.ts'
import { firewallMembersOf } from '../../core/planner/firewall/ruleset.ts'

/**
 * Values that are only known when an order is created: the resolved config, the cluster's CA (null if there
 * is none to send), the other etcd voters and the capability level of the host's Drover agent.
 */
type OrderParamsContext = {
  readonly resolved: ResolvedConfig | null
  readonly ca: string | null
  readonly voters?: EtcdVoters
  readonly keptSnapshots?: readonly string[] | undefined
  readonly revokedUsers?: readonly string[]
  readonly capability: number
}

/** Whether the action writes the tokens of a host that joins the cluster through another host. */
const configuresJoin = ({ kind, params }: Action): boolean =>
  (kind === 'k3s.adopt' && !params.tells) ||
  (kind === 'k3s.config' && 'server' in params.config) ||
  (kind === 'k3s.start' && (params.role === 'agent' || !params.initialises))

/**
 * Builds the params sent to a host for a step, leaving out optional ones that its Drover agent is too old
 * for.
 *
 * A plan has only the digest of a firewall's member list, so the list is added here; this throws if the two
 * don't match. Joining hosts also get the cluster's CA hash, which doesn't exist until the first server
 * starts. A server's start gets the other etcd voters, which change while a plan runs, and its uninstall the
 * snapshots that have no other copy by then. A restore gets the kubeconfigs that have been revoked by then.
 */
export const buildOrderParams = (action: Action, context: OrderParamsContext): Json =>
  paramsForAgent({ kind: action.kind, params: completeParams(action, context) }, context.capability)

const lateParams = (
  action: Action,
  { ca, voters = [], keptSnapshots, revokedUsers = [] }: OrderParamsContext,
): object => ({
  ...(ca !== null && configuresJoin(action) ? { ca } : {}),
  ...(voters.length > 0 ? { voters } : {}),
  ...(keptSnapshots === undefined ? {} : { keptSnapshots }),
  ...(revokedUsers.length > 0 ? { revokedUsers } : {}),
})

const completeParams = (action: Action, context: OrderParamsContext): unknown => {
  const { kind, params } = action
  const { resolved } = context
  if (kind !== 'firewall.stage' && kind !== 'firewall.members')
    return { ...params, ...lateParams(action, context) }
  const members = resolved === null ? null : firewallMembersOf(resolved)
  if (members === null || members.ref.digest !== params.members.digest)
    throw new Error(`${kind} names members that the cluster doesn't have`)
  return { ...params, list: members.list }
}

type Deps = PlanningDeps & Pick<Context, 'epoch'>

/** Agents of version 0.1.0 require `ttlMs` in every order, although no agent uses it. */
const LEGACY_TTL_MS = 7_200_000

const READS_TOKENS: ReadonlySet<Action['kind']> = new Set(['k3s.adopt', 'tokens.read'])

export type OrderInput = {
  readonly action: Action
  readonly cluster: string
  readonly incarnation: number
  readonly run: string | null
  readonly planHash: string | null
  /** Set in a run that applies the spec. */
  readonly revision?: AppliedRevision | undefined
  readonly attempt: number
  readonly requestedBy: string
  /**
   * The host's order sequence number (fence), already incremented for this order. The host refuses a lower
   * one.
   */
  readonly fence: Fence
}

/**
 * Builds and signs the order that tells one host to run a step, with its secrets encrypted to that host's
 * key. The caller must store the sequence number (`source.fence`) in the same commit.
 */
export const createOrder = async (context: Deps, source: OrderInput): Promise<OrderRow> => {
  const { action, cluster } = source
  const host = context.state.hosts.get(action.host)
  if (host === undefined) throw new Error(`there is no host ${action.host}`)
  const now = context.now()
  const id = newId('ord') as OrderId
  const notAfter = now + orderLifetime(action.class)
  const request = stringFieldOf(action.params, 'request')
  const resolved = currentConfig(context, cluster)
  const order: Order = {
    id,
    run: source.run as Order['run'],
    request: request as Order['request'],
    cluster: cluster as Order['cluster'],
    audience: action.host,
    kind: action.kind,
    params: buildOrderParams(action, {
      resolved,
      keptSnapshots: keptSnapshotsOf(context.state, resolved, action),
      ca: currentCa(context, cluster, host),
      voters: currentVoters(context, cluster, action),
      revokedUsers: currentRevokedUsers(context, cluster, action),
      capability: host.capability,
    }),
    incarnation: source.incarnation,
    epoch: context.epoch,
    fence: source.fence,
    attempt: source.attempt,
    createdAt: now,
    notAfter,
    ttlMs: LEGACY_TTL_MS,
    forecast: source.planHash,
    ...(source.revision && host.capability >= Capability.appliedRevision && { revision: source.revision }),
    requestedBy: source.requestedBy,
    sealed: await sealSecrets(context, {
      action,
      host,
      cluster,
      order: { id, cluster: cluster as Order['cluster'], audience: action.host, notAfter },
    }),
    answerTo: READS_TOKENS.has(action.kind)
      ? tokenSealingPublicKey(context.keys.kek, id)
      : answerTo(context, request),
  }
  const signed = signOrder(utf8(canonicalJson(order as unknown as Json)), context.keys.signing)
  return {
    id,
    run: source.run,
    request,
    cluster,
    host: action.host,
    kind: action.kind,
    actionKey: action.key,
    class: action.class,
    change: action.change,
    attempt: source.attempt,
    state: { kind: 'queued' },
    bytes: fromBase64Url(signed.order) ?? new Uint8Array(),
    signature: fromBase64Url(signed.signature) ?? new Uint8Array(),
    createdAt: now,
    endedAt: null,
  }
}

/** Returns a cluster's resolved config as the planner sees it, without the hosts that have left. */
const currentConfig = (context: Deps, name: string): ResolvedConfig | null => {
  const cluster = context.state.clusters.get(name)
  if (cluster === undefined) return null
  const { spec, resolved } = configInForce(cluster)
  if (resolved.leaving === undefined && resolved.lost === undefined) return resolved
  const now = context.now()
  const view = buildPlannerView(context.state, { cluster: name, hosts: 'members', now })
  const input = { now, spec, resolved, view, requests: [], open: [], waiting: {} }
  return resolvedWithoutRemovedHosts(withLostHosts(input))
}

const currentCa = ({ state }: Deps, name: string, host: HostRow): string | null => {
  const cluster = state.clusters.get(name)
  return cluster === undefined ? null : caHashForHost(clusterCaOf(state, cluster.resolved), host)
}

const currentVoters = ({ state }: Deps, name: string, { kind, params, host }: Action): EtcdVoters => {
  const cluster = state.clusters.get(name)
  const isServerStart = kind === 'k3s.start' && params.role === 'server'
  return cluster !== undefined && isServerStart ? otherEtcdVotersOf(state, cluster.resolved, host) : []
}

/** Keeps an order well within the size of one message. */
const MAX_REVOKED_USERS = 400

const currentRevokedUsers = (context: Deps, name: string, { kind, params }: Action): readonly string[] => {
  const cluster = context.state.clusters.get(name)
  if (cluster === undefined || kind !== 'k3s.restore' || params.snapshot === undefined) return []
  return recordsOf(context.state, cluster)
    .filter((record) => isRevoked(context, record))
    .slice(-MAX_REVOKED_USERS)
    .map(({ user, id }) => kubernetesUserOf(user, id))
}

/** Encodes an order and its signature for the wire. */
export const encodeOrder = (order: OrderRow): { order: string; signature: string } => ({
  order: toBase64Url(order.bytes),
  signature: toBase64Url(order.signature),
})

const answerTo = (context: Deps, request: string | null): string | null =>
  request === null ? null : stringFieldOf(context.state.requests.get(request)?.params, 'sealTo')

type SealOptions = {
  readonly action: Action
  readonly host: HostRow
  readonly cluster: string
  readonly order: Pick<Order, 'id' | 'cluster' | 'audience' | 'notAfter'>
}

const sealSecrets = async (context: Deps, options: SealOptions): Promise<Record<string, string>> => {
  const sealed: Record<string, string> = {}
  for (const name of stepDefinitionOf(options.action.kind).secrets(options.action.params)) {
    const secret = await resolveOrderSecret(context, {
      cluster: options.cluster,
      order: options.order.id,
      action: options.action,
      name,
    })
    sealed[name] = toBase64Url(
      await sealSecret(secret, orderSecretSealContext(options.order, name), options.host.sealKey),
    )
  }
  return sealed
}
