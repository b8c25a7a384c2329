// A declaration is one order outside any run, so that it also works while a run waits for the same host.
import { type Action, createMessage, DroverError } from '@drover/protocol'
import type { OffDeclaration } from '@drover/protocol/maintenance'
import { assertSilent, type HostProbe } from '../../core/health/declare-off.ts'
import { makeAction } from '../../core/planner/actions/action.ts'
import { commit } from '../../fleet/commit.ts'
import type { Context } from '../../fleet/context.ts'
import { etcdReportsOf, isReachableByEtcdPeers } from '../../fleet/state/etcd-reports.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { nodeNameOfHost, requireHost } from '../../fleet/state/host-name.ts'
import { observedClusterOf } from '../../fleet/state/observed-cluster.ts'
import { clusterOfHost, serverIdsIn } from '../../fleet/state/queries.ts'
import { isSuperseded } from '../../fleet/state/recovery.ts'
import { submitOrder } from '../../hosts/orders/submit-order.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { probeHost } from './probe-host.ts'
import { isOrderAboutNode, NO_OUTCOME, readDeclaration } from './read-declaration.ts'
import { requireServers } from './servers.ts'

type Target = { readonly host: HostRow; readonly cluster: ClusterRow; readonly node: string }

const requireTarget = (state: FleetState, name: string): Target => {
  const host = requireHost(state, name)
  const cluster = clusterOfHost(state, host.id)
  if (cluster === null) throw new DroverError('declare-off.no-node', `${name} is in no cluster`)
  if (isSuperseded(state)) throw new DroverError('resource.conflict', 'another coordinator has taken over')
  return { host, cluster, node: nodeNameOfHost(cluster.resolved, host) }
}

/** Throws unless the host may be declared off, as far as is known with these probes. */
const assertDeclarable = (
  { state, now }: Context,
  { host, cluster, node }: Target,
  probes: readonly HostProbe[],
): void => {
  if (serverIdsIn(cluster.resolved.roles).every((id) => id === host.id))
    throw new DroverError('declare-off.only-server', `${host.name} is the only server of ${cluster.name}`)
  // Without an API, what is known about the Node is out of date.
  requireServers(state, cluster)
  const { nodes, nodeOf } = observedClusterOf(state, cluster)
  if (nodeOf(host) === 'absent')
    throw new DroverError('declare-off.no-node', `${host.name} has no Node in ${cluster.name}`)
  const member = host.facts?.value.facts.etcd?.id
  assertSilent(host.name, {
    isConnected: state.live.get(host.id)?.online === true,
    isEtcdMemberActive:
      member !== undefined && isReachableByEtcdPeers(etcdReportsOf(state, cluster, now()), member) === true,
    isNodeReady: nodes[node]?.ready === true,
    probes,
  })
}

const findOpenDeclaration = ({ orders }: FleetState, { cluster, node }: Target): string | undefined =>
  orders
    .where('cluster', cluster.name)
    .find(
      (order) =>
        order.endedAt === null &&
        order.kind === 'node.declare-off' &&
        isOrderAboutNode(order, cluster.name, node),
    )?.id

/** Sends the action, and records who asked for it. Returns the order's ID. */
const submit = (
  context: Context,
  { host, cluster }: Target,
  { action, by }: { readonly action: Action; readonly by: string },
): Promise<string> => {
  const event = { at: context.now(), cluster: cluster.name, host: host.name, said: action.why }
  return submitOrder(context, action, {
    cluster,
    by,
    save: (changes) => commit(context, { ...changes, events: [event] }),
  })
}

/** Has a server mark a host's Node as out of service. Throws if the host is still reachable from anywhere. */
export const declareOff = async (
  context: Context,
  name: string,
  { by, dryRun }: { readonly by: string; readonly dryRun?: boolean | undefined },
): Promise<OffDeclaration> => {
  const probed = requireTarget(context.state, name)
  assertDeclarable(context, probed, [])
  const probes = await probeHost(context, probed.cluster, probed)
  return context.withLock(async () => {
    const target = requireTarget(context.state, name)
    const { cluster, node } = target
    assertDeclarable(context, target, probes)
    const probedFrom = [...new Set(probes.map(({ from }) => from))]
    if (probedFrom.length === 0)
      throw new DroverError('declare-off.unchecked', `no other host reported whether it can reach ${name}`)
    if (dryRun === true)
      return { id: null, host: name, cluster: cluster.name, state: 'planned', probedFrom, ...NO_OUTCOME }
    const { servers, claim } = requireServers(context.state, cluster)
    const why = createMessage('why.declare-off', { who: by, host: name })
    const action = makeAction(['node.declare-off', servers[0].id], { ...claim, node }, why)
    const id = findOpenDeclaration(context.state, target) ?? (await submit(context, target, { action, by }))
    return readDeclaration(context, name, id)
  })
}

/** Has a server remove the taint, whether or not the host is back. */
export const undoDeclareOff = (context: Context, name: string, by: string): Promise<OffDeclaration> =>
  context.withLock(async () => {
    const target = requireTarget(context.state, name)
    const { servers, claim } = requireServers(context.state, target.cluster)
    const why = createMessage('why.reinstate.requested', { who: by, host: name })
    const params = { ...claim, node: target.node, always: true } as const
    const action = makeAction(['node.reinstate', servers[0].id], params, why)
    return readDeclaration(context, name, await submit(context, target, { action, by }))
  })
