import type { ClusterSpec, HostId, RaftPosition } from '@drover/protocol'
import { mustClusterMove } from '../../core/planner/membership/must-cluster-move.ts'
import type { OperationDeps } from '../../fleet/context.ts'
import { quorumOfCluster } from '../../fleet/state/quorum.ts'
import { buildPlannerView } from '../../fleet/state/planner-view.ts'
import { inspectingServersOf, inspectServer } from '../../hosts/queries/inspect-cluster.ts'
import type { HostRow } from '../../store/hosts.ts'
import { previewResolvedConfig } from './resolve-spec.ts'

const readLog = async (context: OperationDeps, server: HostRow): Promise<RaftPosition | string> => {
  const { report, error } = await inspectServer(context, server, { topic: 'etcd-log', params: {} })
  return report ?? error ?? `${server.name} has no etcd log`
}

/** Asks the servers where their etcd logs end, if the spec's plan has to move the whole cluster. */
export const readEtcdLogs = async (
  context: OperationDeps,
  spec: ClusterSpec,
): Promise<Readonly<Record<HostId, RaftPosition | string>> | undefined> => {
  const { state } = context
  const cluster = state.clusters.get(spec.cluster)
  if (cluster?.resolved.etcd === undefined) return undefined
  const now = context.now()
  const view = buildPlannerView(state, { cluster: cluster.name, hosts: 'members', now })
  const input = { previous: cluster.resolved, view, quorum: quorumOfCluster(state, cluster, now) }
  if (!mustClusterMove(input, previewResolvedConfig(context, spec, 'members').node)) return undefined
  const asked = inspectingServersOf(context, cluster).map(
    async (server) => [server.id, await readLog(context, server)] as const,
  )
  return Object.fromEntries(await Promise.all(asked))
}
