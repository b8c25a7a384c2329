import type { ClusterSpec, HostId, RaftPosition, ResolvedConfig } from '@drover/protocol'
import { mustClusterMove } from '../../core/planner/membership/must-cluster-move.ts'
import { withConfirmedServers } from '../../core/planner/cluster-state/confirmed-servers.ts'
import { resolveConfig } from '../../core/planner/resolve/resolve-config.ts'
import type { OperationDeps } from '../../fleet/context.ts'
import { quorumOfCluster } from '../../fleet/state/quorum.ts'
import { inspectingServersOf, inspectServer } from '../../hosts/queries/inspect-cluster.ts'
import type { HostRow } from '../../store/hosts.ts'
import { previewInputOf } from './resolve-spec.ts'

const readLog = async (context: OperationDeps, server: HostRow): Promise<RaftPosition | string> => {
  const { report, error } = await inspectServer(context, server, { topic: 'etcd-log', params: {} })
  return report ?? error ?? `${server.name} has no etcd log`
}

/**
 * Asks the servers where their etcd logs end, if the spec's plan has to move the whole cluster. `from` is the
 * config that the plan starts from, which may declare servers lost.
 */
export const readEtcdLogs = async (
  context: OperationDeps,
  spec: ClusterSpec,
  from?: ResolvedConfig,
): Promise<Readonly<Record<HostId, RaftPosition | string>> | undefined> => {
  const { state } = context
  const cluster = state.clusters.get(spec.cluster)
  if (cluster?.resolved.etcd === undefined) return undefined
  const quorum = quorumOfCluster(state, cluster, context.now())
  const voters = quorum.voters.flatMap(({ host }) => host ?? [])
  const input = withConfirmedServers({
    ...previewInputOf(context, spec, voters),
    previous: from ?? cluster.resolved,
  })
  const previous = input.previous ?? cluster.resolved
  if (!mustClusterMove({ ...input, previous, quorum }, resolveConfig(input).resolved.node)) return undefined
  const asked = inspectingServersOf(context, { ...cluster, resolved: previous }).map(
    async (server) => [server.id, await readLog(context, server)] as const,
  )
  return Object.fromEntries(await Promise.all(asked))
}
