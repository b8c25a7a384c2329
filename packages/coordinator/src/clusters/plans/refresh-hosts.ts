import { isDeepStrictEqual } from 'node:util'
import type { ClusterSpec, HostId } from '@drover/protocol'
import { filesNamedBy, filesNamedByRegistries, k3sOptionsFor } from '@drover/protocol/spec'
import { labelledGpuOf } from '../../core/planner/preflight/checks/gpus.ts'
import type { Context, PlanningDeps } from '../../fleet/context.ts'
import { previewNewMembers, previewResolvedConfig } from './resolve-spec.ts'
import type { HostScope } from '../../fleet/state/planner-view.ts'
import { waitUntil } from '../../fleet/wait-until.ts'
import { hasNewNodeAddress } from '../../fleet/state/new-addresses.ts'
import { memberIdsIn, serverIdsIn, serverHostsOf } from '../../fleet/state/queries.ts'
import { requestFacts, requestInventoryRefresh } from '../../hosts/queries/request-reports.ts'
import { hasStaleEtcdFacts } from '../../hosts/queries/observe-hosts.ts'
import type { ClusterRow } from '../../store/clusters.ts'

/**
 * Requests fresh facts from a cluster's connected members where their age matters, and waits a few seconds at
 * most. Quorum needs recent reports from etcd servers. A host whose k3s isn't up may just have been repaired
 * by hand, as a remedy asked, so only a report from after this request will do.
 */
const refreshMemberFacts = async (context: Deps, cluster: string): Promise<void> => {
  const resolved = context.state.clusters.get(cluster)?.resolved
  if (resolved === undefined) return
  const { roles, etcd } = resolved
  const requestedAt = context.now()
  // Whatever has stopped one server may have stopped others that have yet to report it.
  const isServerDown = serverIdsIn(roles).some((id) => wasDownBefore(context, id, requestedAt))
  const isVoteOutdated = (id: HostId): boolean =>
    isServerDown ? factsSeenAt(context, id) < requestedAt : hasStaleEtcdFacts(context, id)
  const isOutdated = (id: HostId): boolean =>
    (etcd !== undefined && roles[id] === 'server' && isVoteOutdated(id)) ||
    wasDownBefore(context, id, requestedAt)
  const waiting = await requestFacts(context, memberIdsIn(roles).filter(isOutdated))
  await waitUntil(context, () => !waiting.some(isOutdated))
}

const factsSeenAt = ({ state }: Deps, id: HostId): number => state.hosts.get(id)?.facts?.seenAt ?? 0

const wasDownBefore = ({ state }: Deps, id: HostId, time: number): boolean => {
  const facts = state.hosts.get(id)?.facts ?? null
  const k3s = facts?.value.facts.k3s ?? null
  return facts !== null && k3s !== null && k3s.state !== 'active' && facts.seenAt < time
}

type Deps = PlanningDeps & Pick<Context, 'hostWaitTimeoutMs' | 'hub'>

/**
 * Requests a fresh inventory from those hosts that are connected, and waits a few seconds at most. A host
 * that doesn't respond keeps its last inventory.
 */
export const refreshInventories = async (context: Deps, ids: readonly HostId[]): Promise<void> => {
  const requestedAt = context.now()
  const hosts = ids.filter((id) => seenAt(context, id) < requestedAt)
  const waiting = await requestInventoryRefresh(context, hosts)
  await waitUntil(context, () => waiting.every((id) => seenAt(context, id) >= requestedAt))
}

/**
 * Requests a fresh list of Nodes, and waits a few seconds at most for the first server's answer. The user may
 * just have cordoned or uncordoned one with kubectl.
 */
export const refreshNodes = async (context: Deps, { resolved }: ClusterRow): Promise<void> => {
  const requestedAt = context.now()
  const asked = await requestFacts(context, serverIdsIn(resolved.roles))
  const listsNodes = (id: HostId): boolean =>
    Boolean(context.state.hosts.get(id)?.facts?.value.cluster?.nodes)
  const hasAnswered = (id: HostId): boolean => factsSeenAt(context, id) >= requestedAt
  // A server whose k3s is down answers without Nodes, so its answer ends the wait only if it is the last.
  await waitUntil(context, () => asked.every(hasAnswered) || asked.filter(listsNodes).some(hasAnswered))
}

/**
 * Refreshes the connected hosts that a spec would install k3s on, and the facts of its members. Ports, disk
 * space and quorum are then evaluated on current data.
 */
export const refreshHostsForSpec = async (
  context: Deps,
  spec: ClusterSpec,
  {
    among,
    isJustEnrolled,
  }: { readonly among?: HostScope | undefined; readonly isJustEnrolled?: boolean | undefined },
): Promise<void> => {
  await Promise.all([
    refreshInventories(context, [
      ...(isJustEnrolled === true ? [] : previewNewMembers(context, spec, among)),
      ...membersToAskForFiles(context, spec),
      ...gpuReporters(context, spec),
      ...serversThatMayHaveMoved(context, spec),
    ]),
    // A warning about lost data is worth a longer wait for a busy host.
    refreshInventories(
      { ...context, hostWaitTimeoutMs: 4 * context.hostWaitTimeoutMs },
      volumeReporters(context, spec, among),
    ),
    refreshMemberFacts(context, spec.cluster),
  ])
}

/** Once a server has a new address, others that have only just connected may have yet to report theirs. */
const serversThatMayHaveMoved = ({ state }: Deps, spec: ClusterSpec): readonly HostId[] => {
  const resolved = state.clusters.get(spec.cluster)?.resolved
  if (resolved === undefined) return []
  const servers = serverHostsOf(state, resolved.roles)
  const staying = servers.filter((host) => !hasNewNodeAddress(resolved, host))
  return staying.length === servers.length ? [] : staying.map(({ id }) => id)
}

/**
 * Returns the hosts to ask about volumes. Hosts that would leave the cluster report their local volumes. If
 * any host leaves a cluster with Longhorn, the servers also report Longhorn's volumes.
 */
const volumeReporters = (context: Deps, spec: ClusterSpec, among?: HostScope): readonly HostId[] => {
  const { clusters, hosts } = context.state
  const cluster = clusters.get(spec.cluster)
  if (cluster === undefined) return []
  const servers = serverIdsIn(cluster.resolved.roles)
  const hasLonghorn =
    cluster.spec.addons?.some(({ name }) => name === 'longhorn') === true ||
    servers.some((id) => hosts.get(id)?.inventory.sections.state?.traits?.longhornVolumes !== undefined)
  const { leaving = [] } = previewResolvedConfig(context, spec, among)
  return hasLonghorn && leaving.length > 0 ? [...new Set([...leaving, ...servers])] : leaving
}

/**
 * Returns the members to ask which files they have: all members if the spec's files or registries change, and
 * otherwise the members that need a file that the spec doesn't provide.
 */
const membersToAskForFiles = ({ state }: Deps, spec: ClusterSpec): readonly HostId[] => {
  const cluster = state.clusters.get(spec.cluster)
  if (cluster === undefined) return []
  const { spec: approved, resolved } = cluster
  const isChanged = !isDeepStrictEqual([spec.files, spec.registries], [approved.files, approved.registries])
  const needsOwnFile = (id: HostId): boolean =>
    [
      ...filesNamedBy(k3sOptionsFor(spec, resolved.roles[id] ?? 'agent', state.hosts.get(id)?.name)),
      ...filesNamedByRegistries(spec),
    ].some(({ path }) => spec.files?.some((file) => file.path === path) !== true)
  return memberIdsIn(resolved.roles).filter((id) => isChanged || needsOwnFile(id))
}

/**
 * Returns the members with a labelled GPU. The operator may have just installed the GPU's driver or runtime,
 * as an earlier plan advised.
 */
const gpuReporters = ({ state }: Deps, spec: ClusterSpec): readonly HostId[] => {
  const roles = state.clusters.get(spec.cluster)?.resolved.roles ?? {}
  return memberIdsIn(roles).filter((id) => {
    const host = state.hosts.get(id)
    if (host === undefined) return false
    const traits = host.inventory.sections.state?.traits
    return labelledGpuOf({ spec, role: roles[id] ?? 'agent' }, { name: host.name, traits }) !== undefined
  })
}

const seenAt = ({ state }: Deps, id: HostId): number => state.hosts.get(id)?.inventory.seenAt['state'] ?? 0
