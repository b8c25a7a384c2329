import { isDeepStrictEqual } from 'node:util'
import type { ClusterSpec, HostId } from '@drover/protocol'
import { filesNamedBy, filesNamedByRegistries, k3sOptionsFor } from '@drover/protocol/spec'
import type { Context, PlanningDeps } from '../../fleet/context.ts'
import { type HostScope, previewResolvedConfig, previewNewMembers } from './create-plan.ts'
import { refreshMemberFacts } from './refresh-member-facts.ts'
import { waitUntil } from '../../fleet/wait-until.ts'
import { memberIdsIn, serverIdsIn } from '../../fleet/state/fleet-state.ts'
import { requestInventoryRefresh } from '../../hosts/orders/request-inventory.ts'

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
 * Refreshes the connected hosts that a spec would install k3s on, and the facts of its members. Ports, disk
 * space and quorum are then evaluated on current data.
 */
export const refreshHostsForSpec = async (
  context: Deps,
  spec: ClusterSpec,
  among?: HostScope,
): Promise<void> =>
  void (await Promise.all([
    refreshInventories(context, [
      ...previewNewMembers(context, spec, among),
      ...replicaReporters(context, spec, among),
      ...fileReporters(context, spec),
    ]),
    refreshMemberFacts(context, spec.cluster),
  ]))

/**
 * Returns the servers to ask where Longhorn's replicas are. Empty unless the cluster runs Longhorn and a host
 * would leave it.
 */
const replicaReporters = (context: Deps, spec: ClusterSpec, among?: HostScope): readonly HostId[] => {
  const { clusters, hosts } = context.state
  const cluster = clusters.get(spec.cluster)
  if (cluster === undefined) return []
  const servers = serverIdsIn(cluster.resolved.roles)
  const hasLonghorn =
    cluster.spec.addons?.some(({ name }) => name === 'longhorn') === true ||
    servers.some((id) => hosts.get(id)?.inventory.sections.state?.traits?.longhornVolumes !== undefined)
  return hasLonghorn && (previewResolvedConfig(context, spec, among).leaving ?? []).length > 0 ? servers : []
}

/** Returns the members to ask which files they have: those whose files change, or that need one of their own. */
const fileReporters = ({ state }: Deps, spec: ClusterSpec): readonly HostId[] => {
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

const seenAt = ({ state }: Deps, id: HostId): number => state.hosts.get(id)?.inventory.seenAt['state'] ?? 0
