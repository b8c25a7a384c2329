import { DroverError } from '@drover/protocol'
import { requireServers } from './read-claims.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { nodeNameOfHost } from '../../fleet/state/host-name.ts'
import { isHostOnline, memberHostsOf } from '../../fleet/state/queries.ts'
import { type InspectDeps, inspectServer } from '../../hosts/queries/inspect-cluster.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'

/** Claims that share pods, and the host on which those pods fit, if any. */
export type ClaimGroup = {
  readonly claims: readonly string[]
  readonly host: HostRow | undefined
  readonly unready: string | null
  readonly isUnused?: true | undefined
}

type Config = Pick<ClusterRow, 'spec' | 'resolved'>

const isTainted = ({ spec, resolved }: Config, host: HostRow): boolean => {
  const group = resolved.roles[host.id] === 'server' ? spec.servers : spec.agents
  return [group?.taints, spec.nodes?.[host.name]?.taints].some((taints = []) => taints.length > 0)
}

/** Returns the members that may get volumes. Untainted ones come first, and of those the newest. */
export const volumeHostsOf = (state: FleetState, cluster: Config): readonly HostRow[] =>
  memberHostsOf(state, cluster.resolved.roles)
    .filter((host) => isHostOnline(state, host) && cluster.resolved.leaving?.includes(host.id) !== true)
    .toSorted(
      (a, b) => Number(isTainted(cluster, a)) - Number(isTainted(cluster, b)) || b.enrolledAt - a.enrolledAt,
    )

export const requireMember = (state: FleetState, cluster: ClusterRow, name: string): HostRow => {
  const members = memberHostsOf(state, cluster.resolved.roles)
  // A step's error knows a host only by its Node's name.
  const host =
    members.find((one) => one.name === name) ??
    members.find((one) => nodeNameOfHost(cluster.resolved, one) === name)
  if (host !== undefined) return host
  throw new DroverError(
    'resource.unknown',
    `${name} isn't a host in cluster ${cluster.name}: see drover get hosts ${cluster.name}`,
  )
}

/** Asks a server about the pods of these claims. */
export const readClaimGroups = async (
  context: InspectDeps,
  cluster: ClusterRow,
  { claims, hosts }: { readonly claims: readonly string[]; readonly hosts: readonly HostRow[] },
): Promise<readonly ClaimGroup[]> => {
  const [server] = requireServers(context, cluster)
  const nodes = hosts.map((host) => nodeNameOfHost(cluster.resolved, host))
  const params = { claims: [...claims], nodes }
  const { report, error } = await inspectServer(context, server, { topic: 'claim-pods', params })
  if (report === null)
    throw new DroverError('resource.conflict', `the pods of ${cluster.name} can't be read: ${error}`)
  return report.groups.map(({ node, ...group }) => ({ ...group, host: hosts[nodes.indexOf(node ?? '')] }))
}
