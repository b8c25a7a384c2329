import {
  type ClusterSpec,
  datastoreOf,
  DroverError,
  type Finding,
  type HostId,
  type RequestParams,
  createMessage,
  type ResolvedConfig,
} from '@drover/protocol'
import type { PlanningDeps } from '../../context/context.ts'
import { finding } from '../../core/planner/finding.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { clusterOfHost } from '../../state/fleet-state.ts'
import { chooseSnapshot, type ChosenSnapshot, type SnapshotSelector } from '../../backups/choose-snapshot.ts'
import { withSnapshotToken } from '../../orders/secrets/cluster-tokens.ts'
import { currentDatastoreOf } from '../../backups/restore-candidates.ts'
import { resolveSpec } from '../plans/create-plan.ts'
import { requireHost } from '../../context/require-host.ts'

type Deps = PlanningDeps

/** The spec, config and request for restoring a cluster from a backup onto a host that wasn't a member. */
export type PreparedRestoreOntoHost = {
  readonly chosen: ChosenSnapshot
  readonly params: RequestParams<'restore'>
  readonly spec: ClusterSpec
  readonly settled: ResolvedConfig
  readonly findings: readonly Finding[]
}

/** Returns the target host's id. Throws unless it is connected and belongs to no cluster. */
const requireFreeHost = ({ state }: Deps, cluster: ClusterRow, name: string): HostId => {
  const host = requireHost(state, name)
  const owner = clusterOfHost(state, host.id)
  if (owner !== null)
    throw new DroverError(
      'host.in-cluster',
      `${name} belongs to cluster ${owner.name}: restore onto a host that belongs to none`,
    )
  if (state.live.get(host.id)?.online !== true)
    throw new DroverError('host.offline', `${name} isn't connected`)
  if (cluster.settled.roles[host.id] !== undefined)
    throw new DroverError('resource.conflict', `${name} is a member of cluster ${cluster.name}`)
  return host.id
}

/**
 * Returns the cluster's servers, all of which must be offline. If one is connected, the restore has to happen
 * there.
 */
const lostServers = ({ state }: Deps, { name, settled: resolved }: ClusterRow): readonly HostId[] => {
  const servers = (Object.keys(resolved.roles) as HostId[]).filter((id) => resolved.roles[id] === 'server')
  const online = servers.find((id) => state.live.get(id)?.online === true)
  if (online !== undefined)
    throw new DroverError(
      'resource.conflict',
      `${state.hosts.get(online)?.name ?? online}, a server of cluster ${name}, is connected: restore there, without --onto`,
    )
  return servers.toSorted()
}

/** Returns the resolved config without the given hosts. */
const withoutHosts = (resolved: ResolvedConfig, lost: readonly HostId[]): ResolvedConfig => {
  const rest = <T>(of: Readonly<Record<HostId, T>>): Record<HostId, T> =>
    Object.fromEntries(Object.entries(of).filter(([id]) => !lost.includes(id as HostId)))
  const { leaving, roleChanges: _changes, ...others } = resolved
  const left = leaving?.filter((id) => !lost.includes(id)) ?? []
  return {
    ...others,
    roles: rest(resolved.roles),
    node: rest(resolved.node),
    ...(left.length === 0 ? {} : { leaving: left }),
  }
}

/**
 * Prepares the restore of a cluster that has lost all its servers onto a new host, which becomes its only
 * server. The agent nodes restart, because they still point at the old servers.
 */
export const prepareRestoreOntoHost = async (
  context: Deps,
  cluster: ClusterRow,
  options: Pick<SnapshotSelector, 'earlier'> & {
    readonly onto: string
    readonly snapshot: string | null
    readonly by: string
  },
): Promise<PreparedRestoreOntoHost> => {
  const onto = requireFreeHost(context, cluster, options.onto)
  const lost = lostServers(context, cluster)
  const chosen = await chooseSnapshot(context, cluster, {
    name: options.snapshot,
    onto,
    earlier: options.earlier,
  })
  const { snapshot, fetch } = chosen
  const { accept } = cluster.spec.servers
  const servers = { names: [options.onto], count: 1, ...(accept === undefined ? {} : { accept }) }
  const datastore = currentDatastoreOf(context, cluster)
  const spec: ClusterSpec = {
    ...cluster.spec,
    servers,
    // A single server defaults to SQLite, so set the datastore explicitly to keep etcd data on etcd.
    ...(datastoreOf({ ...cluster.spec, servers }) === datastore ? {} : { datastore }),
  }
  const previous = withoutHosts(cluster.settled, lost)
  const { settled: resolved, findings } = await resolveSpec(
    context,
    { spec, by: options.by, versionWord: previous.versionWord },
    previous,
  )
  const names = lost.map((id) => context.state.hosts.get(id)?.name ?? id).join(', ')
  return {
    chosen,
    spec,
    settled: await withSnapshotToken(context, cluster.name, {
      settled: { ...resolved, shared: (cluster.settled.shared ?? 0) + 1 },
      print: snapshot.token,
    }),
    findings: [
      ...findings,
      finding('note', createMessage('finding.restore-onto', { host: options.onto, gone: names }), [onto]),
    ],
    params: {
      snapshot: snapshot.name,
      sha256: snapshot.sha256,
      ...(fetch === null ? {} : { fetch }),
      without: [...lost],
      onto,
    },
  }
}
