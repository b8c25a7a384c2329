import {
  type ClusterSpec,
  datastoreOf,
  DroverError,
  type Finding,
  type HostId,
  type RequestParams,
  say,
  type Settled,
} from '@drover/protocol'
import type { Context } from '../context.ts'
import { finding } from '../core/planner/findings/finding.ts'
import type { ClusterRow } from '../store/clusters.ts'
import { clusterOf, hostByName } from '../world/world.ts'
import { chooseSnapshot, type Chosen, type Wanted } from './choose-snapshot.ts'
import { withTokenOf } from './cluster-tokens.ts'
import { datastoreIn } from './judge-snapshots.ts'
import { settleNow } from './make-forecast.ts'

/** The spec, config and request for restoring a cluster from a backup onto a host that wasn't a member. */
export type Moved = {
  readonly chosen: Chosen
  readonly params: RequestParams<'restore'>
  readonly spec: ClusterSpec
  readonly settled: Settled
  readonly findings: readonly Finding[]
}

/** Returns the target host's id. Throws unless it is connected and belongs to no cluster. */
const freeHost = ({ world }: Context, cluster: ClusterRow, name: string): HostId => {
  const host = hostByName(world, name)
  if (host === null) throw new DroverError('resource.unknown', `there is no host called ${name}`)
  const owner = clusterOf(world, host.id)
  if (owner !== null)
    throw new DroverError(
      'host.in-cluster',
      `${name} belongs to cluster ${owner.name}: restore onto a host that belongs to none`,
    )
  if (world.live.get(host.id)?.online !== true)
    throw new DroverError('host.offline', `${name} isn't connected`)
  if (cluster.settled.roles[host.id] !== undefined)
    throw new DroverError('resource.conflict', `${name} is a member of cluster ${cluster.name}`)
  return host.id
}

/**
 * Returns the cluster's servers, all of which must be offline. If one is connected, the restore has to happen
 * there.
 */
const lostServers = ({ world }: Context, { name, settled }: ClusterRow): readonly HostId[] => {
  const servers = (Object.keys(settled.roles) as HostId[]).filter((id) => settled.roles[id] === 'server')
  const there = servers.find((id) => world.live.get(id)?.online === true)
  if (there !== undefined)
    throw new DroverError(
      'resource.conflict',
      `${world.hosts.get(there)?.name ?? there}, a server of cluster ${name}, is connected: restore there, without --onto`,
    )
  return servers.toSorted()
}

/** Returns the resolved config without the given hosts. */
const withoutHosts = (settled: Settled, gone: readonly HostId[]): Settled => {
  const rest = <T>(of: Readonly<Record<HostId, T>>): Record<HostId, T> =>
    Object.fromEntries(Object.entries(of).filter(([id]) => !gone.includes(id as HostId)))
  const { leaving, ...others } = settled
  const left = leaving?.filter((id) => !gone.includes(id)) ?? []
  return {
    ...others,
    roles: rest(settled.roles),
    node: rest(settled.node),
    ...(left.length === 0 ? {} : { leaving: left }),
  }
}

/**
 * Prepares the restore of a cluster that has lost all its servers onto a new host, which becomes its only
 * server. The agent nodes restart, because they still point at the old servers.
 */
export const moveOnto = async (
  context: Context,
  cluster: ClusterRow,
  about: Pick<Wanted, 'earlier'> & {
    readonly onto: string
    readonly snapshot: string | null
    readonly by: string
  },
): Promise<Moved> => {
  const onto = freeHost(context, cluster, about.onto)
  const gone = lostServers(context, cluster)
  const chosen = await chooseSnapshot(context, cluster, {
    name: about.snapshot,
    onto,
    earlier: about.earlier,
  })
  const { snapshot, fetch } = chosen
  const { accept } = cluster.spec.servers
  const servers = { names: [about.onto], count: 1, ...(accept === undefined ? {} : { accept }) }
  const datastore = datastoreIn(context, cluster)
  const spec: ClusterSpec = {
    ...cluster.spec,
    servers,
    // A single server defaults to SQLite, so set the datastore explicitly to keep etcd data on etcd.
    ...(datastoreOf({ ...cluster.spec, servers }) === datastore ? {} : { datastore }),
  }
  const previous = withoutHosts(cluster.settled, gone)
  const { settled, findings } = await settleNow(
    context,
    { spec, by: about.by, versionWord: previous.versionWord },
    previous,
  )
  const names = gone.map((id) => context.world.hosts.get(id)?.name ?? id).join(', ')
  return {
    chosen,
    spec,
    settled: await withTokenOf(context, cluster.name, {
      settled: { ...settled, shared: (cluster.settled.shared ?? 0) + 1 },
      print: snapshot.token,
    }),
    findings: [
      ...findings,
      finding('note', say('finding.restore-onto', { host: about.onto, gone: names }), [onto]),
    ],
    params: {
      snapshot: snapshot.name,
      sha256: snapshot.sha256,
      ...(fetch === null ? {} : { fetch }),
      without: [...gone],
      onto,
    },
  }
}
