import { createMessage, formatMessage } from '@drover/protocol'
import type { EtcdDefrag, EtcdStatusResponse } from '@drover/protocol/etcd'
import type { Context, QueryDeps } from '../../fleet/context.ts'
import { waitUntil } from '../../fleet/wait-until.ts'
import type { Defrag } from '../../core/etcd/defrag.ts'
import type { EtcdCluster } from '../../core/etcd/servers.ts'
import { readUsage } from '../../hosts/queries/read-usage.ts'
import { defragOf } from './defrag-state.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { readEtcdCluster, usesEtcd } from './read-cluster.ts'
import { findDefragBlocker, refusalOf } from './run-defrag.ts'
import { requestFacts } from '../../hosts/queries/request-reports.ts'
import { clusterActivityOf } from '../../fleet/state/activity.ts'
import { isChangingHosts } from '../../core/run/activity.ts'

type Deps = QueryDeps & Pick<Context, 'hostWaitTimeoutMs'>

const PROGRESS = {
  'etcd.compact': 'etcd.progress.compact',
  'etcd.defrag': 'etcd.progress.defrag',
  'etcd.disarm': 'etcd.progress.disarm',
} as const

const progressOf = (
  { state, now }: Pick<Deps, 'state' | 'now'>,
  cluster: ClusterRow,
  defrag: Defrag,
): string => {
  const { step } = defrag
  if (step === null) {
    const blocker = findDefragBlocker(state, readEtcdCluster(state, cluster, now()), defrag)
    return blocker === null ? 'working' : `waiting: ${blocker.message}`
  }
  const host = hostNameOf(state, step.host)
  const action = formatMessage(createMessage(PROGRESS[step.kind], { host }))
  if (state.live.get(step.host)?.online !== true) return `${action}: waiting for ${host} to reconnect`
  const order = state.orders.get(step.order)?.state
  const detail = order !== undefined && 'detail' in order ? order.detail : ''
  return detail.startsWith('waiting') ? `${action}: ${detail}` : action
}

export const defragView = (
  context: Pick<Deps, 'state' | 'now'>,
  cluster: ClusterRow,
  defrag: Defrag,
): EtcdDefrag => {
  const { id, trigger, requestedBy, state, startedAt, endedAt, wasFull, failure } = defrag
  const members = defrag.members.map(({ hostId: _id, ...member }) => member)
  const progress = state === 'running' ? progressOf(context, cluster, defrag) : null
  return { id, trigger, requestedBy, state, startedAt, endedAt, progress, members, wasFull, failure }
}

/** Asks the servers for a new report, and waits briefly for it. During a run they report often anyway. */
export const refreshEtcdReports = async (context: Deps, cluster: ClusterRow): Promise<void> => {
  const { state } = context
  const askedAt = context.now()
  if (isChangingHosts(clusterActivityOf(state, cluster.name))) return
  const asked = readEtcdCluster(state, cluster, askedAt)
    .servers.map(({ hostId }) => hostId)
    .filter((id) => context.hub().session(id)?.state === 'active')
  // Don't await the request, because a write to a dead server may block until its session ends.
  void requestFacts(context, asked)
  // When k3s exits because etcd is full, it briefly looks stopped until systemd restarts it.
  const mayBeExiting = ({ isFull, servers }: EtcdCluster): boolean =>
    isFull && servers.some((one) => one.state === 'down')
  await waitUntil(
    context,
    () =>
      asked.every((id) => (state.hosts.get(id)?.facts?.seenAt ?? 0) >= askedAt) &&
      !mayBeExiting(readEtcdCluster(state, cluster, context.now())),
  )
}

/** Builds the status of a cluster's etcd from new reports of its servers. */
export const readEtcdStatus = async (context: Deps, cluster: ClusterRow): Promise<EtcdStatusResponse> => {
  const { state, now } = context
  const none = { cluster: cluster.spec.cluster, members: [], alarms: [], refusal: null, defrag: null }
  if (!usesEtcd(state, cluster)) return { ...none, datastore: 'sqlite', automaticDefrag: false }
  const hosts = readEtcdCluster(state, cluster, now()).servers.flatMap(
    ({ hostId }) => state.hosts.get(hostId) ?? [],
  )
  const [usages] = await Promise.all([readUsage(context, hosts), refreshEtcdReports(context, cluster)])
  const etcd = readEtcdCluster(state, cluster, now())
  const defrag = defragOf(state, cluster)
  return {
    ...none,
    datastore: 'etcd',
    members: etcd.servers.map(({ hostId, capability: _capability, isK3sUp: _isUp, ...member }) => {
      const usage = usages[hosts.findIndex(({ id }) => id === hostId)] ?? null
      return { ...member, diskFreeMb: usage === null ? null : Math.max(0, usage.diskMb - usage.diskUsedMb) }
    }),
    alarms: [...(etcd.isFull ? ['NOSPACE' as const] : []), ...(etcd.isCorrupt ? ['CORRUPT' as const] : [])],
    automaticDefrag: cluster.spec.etcd?.defrag !== false,
    refusal: refusalOf(state, etcd),
    defrag: defrag === undefined ? null : defragView(context, cluster, defrag),
  }
}
