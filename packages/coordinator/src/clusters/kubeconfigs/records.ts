import { createMessage, type Finding, formatNameList } from '@drover/protocol'
import { kubernetesUserOf, type PersonalKubeconfig } from '@drover/protocol/kubeconfig'
import { commit } from '../../fleet/commit.ts'
import type { CommitDeps, Context } from '../../fleet/context.ts'
import type { KubeconfigRecord } from '../../store/setting-values.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { isRevoked, kubeconfigRecordsOf, recordsOf } from '../../fleet/state/kubeconfigs.ts'
import { servedIncarnationOf } from '../../fleet/state/served-data.ts'

type Deps = Pick<Context, 'state' | 'removals' | 'wallTime'>

/** Replaces a cluster's records under the lock, and drops those of deleted clusters. */
export const updateRecords = (
  context: CommitDeps & Pick<Context, 'withLock'>,
  cluster: ClusterRow,
  update: (records: readonly KubeconfigRecord[]) => readonly KubeconfigRecord[],
): Promise<void> =>
  context.withLock(async () => {
    const { clusters } = context.state
    const kubeconfigs = kubeconfigRecordsOf(context.state)
    const uids = new Set([...clusters.values()].map(({ uid }) => uid))
    const all = new Map(kubeconfigs).set(cluster.uid, update(recordsOf(context.state, cluster)))
    const next = new Map([...all].filter(([uid, records]) => uids.has(uid) && records.length > 0))
    await commit(context, { settings: [{ key: 'kubeconfigs', value: Object.fromEntries(next) }] })
    kubeconfigs.clear()
    for (const [uid, records] of next) kubeconfigs.set(uid, records)
  })

export const stateOf = (
  context: Deps,
  cluster: ClusterRow,
  record: KubeconfigRecord,
): PersonalKubeconfig['state'] => {
  if (record.expiresAt <= context.wallTime()) return 'expired'
  if (!isRevoked(context, record)) return 'active'
  return record.removedIn === servedIncarnationOf(context.state, cluster) ? 'revoked' : 'revoking'
}

export const kubeconfigView = (
  context: Deps,
  cluster: ClusterRow,
  record: KubeconfigRecord,
): PersonalKubeconfig => {
  const { token: _token, boundIn: _bound, removedIn: _removed, csr: _csr, ...fields } = record
  return {
    ...fields,
    cluster: cluster.name,
    kubernetesUser: kubernetesUserOf(record.user, record.id),
    state: stateOf(context, cluster, record),
  }
}

/** Warns of the kubeconfigs that would outlive a release of their cluster. */
export const findValidKubeconfigs = (context: Deps, cluster: ClusterRow): readonly Finding[] => {
  const valid = recordsOf(context.state, cluster).filter((record) =>
    ['active', 'revoking'].includes(stateOf(context, cluster, record)),
  )
  const users = formatNameList([...new Set(valid.map(({ user }) => user))])
  return valid.length === 0
    ? []
    : [{ level: 'asks', said: createMessage('finding.kubeconfigs-stay', { users }), on: [] }]
}
