import { isDeepStrictEqual } from 'node:util'
import {
  type ClusterSpec,
  createMessage,
  desiredServerCount,
  DroverError,
  type Finding,
  formatNameList,
  type HostId,
  type LostHost,
  type ResolvedConfig,
  toleratedFailures,
} from '@drover/protocol'
import { moveHostSettings, replaceHostInSpec, withoutServer } from '@drover/protocol/spec'
import type { Context, OperationDeps } from '../fleet/context.ts'
import { finding } from '../core/planner/finding.ts'
import type { ClusterRow } from '../store/clusters.ts'
import type { HostRow } from '../store/hosts.ts'
import { clusterOfHost, serverIdsIn } from '../fleet/state/queries.ts'
import { waitForLeftoverOrders } from './requests/plan-request.ts'
import { refreshHostsForSpec } from './plans/refresh-hosts.ts'
import { createPlan, type StoredPlan } from './plans/create-plan.ts'
import { type PlanRequest, withNewAddresses } from './plans/resolve-spec.ts'
import { keepNodeLabels } from './plans/keep-node-labels.ts'
import { readEtcdLogs } from './plans/read-etcd-logs.ts'
import { hasMovedServer } from '../fleet/state/new-addresses.ts'
import { measureRoundTrips } from './plans/measure-round-trips.ts'
import { confirmedNodeLookup, livenessSeenByCluster, newestServerReportAt } from './confirmed-node.ts'
import { observedClusterOf } from '../fleet/state/observed-cluster.ts'
import { idsOf } from '../core/planner/cluster-state/names.ts'

type ReplaceHostOptions = Omit<PlanRequest, 'spec'> & { readonly shrinks?: boolean }

/** A lost member, and the name of its replacement. */
export type Replacement = { readonly host: Pick<HostRow, 'id' | 'name'>; readonly other?: string | undefined }

/** A replacement that takes over the name needs no change. */
export const withReplacementsInSpec = (
  spec: ClusterSpec,
  replacements: readonly Replacement[],
): ClusterSpec =>
  replacements
    .filter(({ host, other }) => other !== host.name)
    .reduce(
      (rest, { host: { name }, other }) =>
        moveHostSettings(replaceHostInSpec(rest, name, other), name, other),
      spec,
    )

const specWithout = (
  { name: cluster, spec: before, resolved }: ClusterRow,
  replacements: readonly Replacement[],
  shrinks: boolean,
): { readonly spec: ClusterSpec; readonly notes: readonly Finding[] } => {
  const spec = withReplacementsInSpec(before, replacements)
  const unreplaced = replacements.flatMap(({ host, other }) =>
    other === undefined && resolved.roles[host.id] === 'server' ? [host] : [],
  )
  // A repeated plan starts from a spec that has shrunk already.
  const count = serverIdsIn(resolved.roles).filter(
    (one) => unreplaced.every(({ id }) => id !== one) && !resolved.leaving?.includes(one),
  ).length
  const dropped = unreplaced.slice(0, Math.max(0, desiredServerCount(before) - count))
  if (shrinks && count > 0 && dropped.length > 0) {
    const host = formatNameList(dropped.map(({ name }) => name))
    const message = createMessage('finding.shrinks', {
      host,
      cluster,
      count,
      tolerates: toleratedFailures(count),
    })
    return {
      spec: dropped.reduce((rest, { name }) => withoutServer(rest, name), spec),
      notes: [finding('asks', message, idsOf(dropped))],
    }
  }
  const notes = replacements
    .filter((one) => !isDeepStrictEqual(withReplacementsInSpec(before, [one]), before))
    .map(({ host: { id, name: host } }) =>
      finding('note', createMessage('finding.spec-names', { host }), [id]),
    )
  return { spec, notes }
}

/** Asks the hosts for fresh reports, and returns what the plan needs besides them. */
export const prepareReplacements = async (
  context: OperationDeps,
  cluster: ClusterRow,
  { replacements, ...options }: ReplaceHostOptions & { readonly replacements: readonly Replacement[] },
): Promise<Pick<PlanRequest, 'followsAddresses' | 'etcdLogs'>> => {
  const { spec } = specWithout(cluster, replacements, options.shrinks === true)
  await Promise.all([
    refreshHostsForSpec(context, spec, options),
    measureRoundTrips(context, spec, options.among),
    waitForLeftoverOrders(context, cluster.name),
  ])
  if (options.unasked === true) return {}
  const resolved = withLost(context, cluster.resolved, replacements)
  return moveOptionsOf(context, { ...cluster, spec, resolved }, options)
}

const withLost = (
  { now }: OperationDeps,
  resolved: ResolvedConfig,
  replacements: readonly Replacement[],
  unasked?: true,
): ResolvedConfig => {
  const lost = replacements.map(({ host: { id } }): [HostId, LostHost] => [
    id,
    {
      role: resolved.roles[id] ?? 'agent',
      at: now(),
      ...(unasked === undefined ? { keepsVolumes: true } : { unasked }),
    },
  ])
  return lost.length === 0
    ? resolved
    : { ...resolved, lost: { ...resolved.lost, ...Object.fromEntries(lost) } }
}

/**
 * Plans the replacement of permanently lost hosts in a cluster that has a quorum: it removes them, and the
 * next hosts that the spec selects take their places. They count as lost once the plan is approved.
 */
export const planReplacements = (
  context: OperationDeps,
  cluster: ClusterRow,
  {
    replacements,
    shrinks = false,
    ...options
  }: ReplaceHostOptions & { readonly replacements: readonly Replacement[] },
): Promise<StoredPlan> => {
  const { resolved } = cluster
  const { unasked } = options
  const { spec, notes } = specWithout(cluster, replacements, shrinks)
  return createPlan(
    context,
    {
      ...options,
      spec,
      notes: [...notes, ...(options.notes ?? [])],
      base: cluster,
      isUpkeep: true,
      // It may promote an agent. Labels are no reason to hold up a recovery.
      ...(unasked === undefined && { protect: (target) => keepNodeLabels(context, target, 'asks') }),
      versionWord: resolved.versionWord,
    },
    withLost(context, resolved, replacements, unasked),
  )
}

export const requireClusterOf = ({ state }: Pick<Context, 'state'>, { id, name }: HostRow): ClusterRow => {
  const cluster = clusterOfHost(state, id)
  if (cluster !== null) return cluster
  throw new DroverError(
    'resource.conflict',
    `${name} isn't in a cluster; if it's permanently lost, run drover delete host ${name}`,
  )
}

/**
 * Plans an automatic repair, which leaves the volumes alone. The caller must check that the host is
 * unreachable.
 */
export const planHostReplacement = async (
  context: OperationDeps,
  host: HostRow,
  options: ReplaceHostOptions,
): Promise<StoredPlan> => {
  const cluster = requireClusterOf(context, host)
  const request = { ...options, replacements: [{ host }] }
  return planReplacements(context, cluster, {
    ...request,
    ...(await prepareReplacements(context, cluster, request)),
  })
}

/** No server can join or leave while another has lost its address, so the plan then also moves the hosts. */
const moveOptionsOf = async (
  context: OperationDeps,
  { spec, resolved }: ClusterRow,
  options: ReplaceHostOptions,
): Promise<Pick<PlanRequest, 'followsAddresses' | 'etcdLogs'>> => {
  if (!hasMovedServer(context.state, resolved)) return {}
  const renumbered = withNewAddresses(context, { ...options, spec, followsAddresses: true })
  return { followsAddresses: true, etcdLogs: await readEtcdLogs(context, renumbered.spec, resolved) }
}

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
      `${name} is connected, so it isn't lost: to take it out of ${cluster.name}, run drover delete host ${name}. If it has only just died, wait a minute, then run drover replace host ${name} again`,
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
