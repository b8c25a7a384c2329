import { isDeepStrictEqual } from 'node:util'
import {
  type ClusterSpec,
  createMessage,
  desiredServerCount,
  DroverError,
  type Finding,
  type HostId,
  type LostHost,
  toleratedFailures,
} from '@drover/protocol'
import { moveHostSettings, replaceHostInSpec, withoutServer } from '@drover/protocol/spec'
import type { Context, OperationDeps } from '../fleet/context.ts'
import { finding } from '../core/planner/finding.ts'
import type { ClusterRow } from '../store/clusters.ts'
import type { HostRow } from '../store/hosts.ts'
import { clusterOfHost, isHostOnline, memberHostsOf, serverIdsIn } from '../fleet/state/queries.ts'
import { assertNoActiveRun, waitForLeftoverOrders } from './requests/plan-request.ts'
import { refreshHostsForSpec } from './plans/refresh-hosts.ts'
import { createPlan, type StoredPlan } from './plans/create-plan.ts'
import { type PlanRequest, withNewAddresses } from './plans/resolve-spec.ts'
import { readEtcdLogs } from './plans/read-etcd-logs.ts'
import { hasNewNodeAddress } from '../fleet/state/new-addresses.ts'
import { measureRoundTrips } from './plans/measure-round-trips.ts'
import { confirmedNodeLookup, livenessSeenByCluster, newestServerReportAt } from './confirmed-node.ts'
import { observedClusterOf } from '../fleet/state/observed-cluster.ts'

/** Options for replacing a lost host. `other` names the replacement, for specs that list their hosts by name. */
export type ReplaceHostOptions = Omit<PlanRequest, 'spec'> & {
  readonly other?: string | undefined
  readonly shrinks?: boolean
}

const specWithout = (
  { name: cluster, spec: before, resolved }: ClusterRow,
  { id, name: host }: HostRow,
  { other, shrinks }: Pick<ReplaceHostOptions, 'other' | 'shrinks'>,
): { readonly spec: ClusterSpec; readonly notes: readonly Finding[] } => {
  const spec = moveHostSettings(replaceHostInSpec(before, host, other), host, other)
  // A repeated plan starts from a spec that has shrunk already.
  const count = serverIdsIn(resolved.roles).filter(
    (one) => one !== id && !resolved.leaving?.includes(one),
  ).length
  const isShort = resolved.roles[id] === 'server' && count > 0 && count < desiredServerCount(before)
  if (shrinks === true && other === undefined && isShort) {
    const message = createMessage('finding.shrinks', {
      host,
      cluster,
      count,
      tolerates: toleratedFailures(count),
    })
    return { spec: withoutServer(spec, host), notes: [finding('asks', message, [id])] }
  }
  const note = finding('note', createMessage('finding.spec-names', { host }), [id])
  return { spec, notes: isDeepStrictEqual(spec, before) ? [] : [note] }
}

/**
 * Plans the replacement of a permanently lost host: its cluster removes it, and the next host that the spec
 * selects takes its place. The host counts as lost once the plan is approved. The caller must check that it
 * is really unreachable.
 */
export const planHostReplacement = async (
  context: OperationDeps,
  host: HostRow,
  { other, shrinks = false, unasked, ...options }: ReplaceHostOptions,
): Promise<StoredPlan> => {
  const cluster = clusterOfHost(context.state, host.id)
  if (cluster === null)
    throw new DroverError(
      'resource.conflict',
      `${host.name} isn't in a cluster; if it's permanently lost, run drover delete host ${host.name}`,
    )
  assertNoActiveRun(context, cluster)
  const { spec, notes } = specWithout(cluster, host, { other, shrinks })
  await Promise.all([
    refreshHostsForSpec(context, spec, options.among),
    measureRoundTrips(context, spec, options.among),
    waitForLeftoverOrders(context, cluster.name),
  ])
  const move = unasked === true ? {} : await moveOptionsOf(context, { ...cluster, spec }, options)
  return createPlan(
    context,
    { ...options, ...move, spec, notes, base: cluster, unasked, versionWord: cluster.resolved.versionWord },
    withLost(cluster, host.id, {
      role: cluster.resolved.roles[host.id] ?? 'agent',
      at: context.now(),
      ...(unasked === undefined ? { keepsVolumes: true } : { unasked }),
    }),
  )
}

/** No server can join or leave while another has lost its address, so the plan then also moves the hosts. */
const moveOptionsOf = async (
  context: OperationDeps,
  { spec, resolved }: ClusterRow,
  options: ReplaceHostOptions,
): Promise<Pick<PlanRequest, 'followsAddresses' | 'etcdLogs'>> => {
  const { state } = context
  const hasMovedServer = memberHostsOf(state, resolved.roles).some(
    (host) =>
      resolved.roles[host.id] === 'server' && isHostOnline(state, host) && hasNewNodeAddress(resolved, host),
  )
  if (!hasMovedServer) return {}
  const renumbered = withNewAddresses(context, { ...options, spec, followsAddresses: true })
  return { followsAddresses: true, etcdLogs: await readEtcdLogs(context, renumbered.spec) }
}

const withLost = ({ resolved }: ClusterRow, id: HostId, lost: LostHost): ClusterRow['resolved'] => ({
  ...resolved,
  lost: { ...resolved.lost, [id]: lost },
})

/**
 * Throws resource.conflict if a cluster's host is still alive: its agent is connected, its Node is Ready, or
 * etcd members reach it.
 */
export const throwIfHostAlive = ({ state, now }: Pick<Context, 'state' | 'now'>, host: HostRow): void => {
  const { name } = host
  const cluster = clusterOfHost(state, host.id)
  if (cluster === null) return
  if (state.live.get(host.id)?.online === true)
    throw new DroverError(
      'resource.conflict',
      `${name} is connected, so it isn't lost: to take it out of ${cluster.name}, remove it from the spec and apply that. If it has only just died, wait a minute, then run drover replace host ${name} again`,
    )
  // Without an online server, the Node's last state proves nothing.
  if (newestServerReportAt(state, cluster) === null) return
  const evidence = livenessSeenByCluster(state, { cluster, host }, now())
  if (
    evidence === 'node' &&
    confirmedNodeLookup(state, cluster, observedClusterOf(state, cluster))(host) === undefined
  )
    throw new DroverError(
      'resource.conflict',
      `${name} has only just become unreachable, and its Node is still Ready. Wait until Kubernetes notices, which takes up to 90 s, then run drover replace host ${name} again`,
    )
  if (evidence !== null)
    throw new DroverError(
      'resource.conflict',
      `only the Drover agent on ${name} is unreachable: k3s still runs there, as ${evidence === 'node' ? 'its Node is Ready' : 'the other etcd members reach it'}. Shut it down first if you want to replace it`,
    )
}
