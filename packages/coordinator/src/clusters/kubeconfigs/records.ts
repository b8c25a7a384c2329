import { createMessage, type Finding, formatNameList } from '@drover/protocol'
import { kubernetesUserOf, type PersonalKubeconfig } from '@drover/protocol/kubeconfig'
import { commit } from '../../fleet/commit.ts'
import type { CommitDeps, Context } from '../../fleet/context.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { serverIdsIn } from '../../fleet/state/queries.ts'
import { reportedIncarnationOf } from '../../hosts/orders/host-incarnation.ts'
import type { KubeconfigRecord } from '../../store/setting-values.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { defineFeatureState } from '../../fleet/state/feature-state.ts'

type Deps = Pick<Context, 'state' | 'removals' | 'wallTime'>

/** Each cluster's personal kubeconfigs, by its UID. They are stored, and changed only after a commit. */
export const kubeconfigRecordsOf = defineFeatureState(() => new Map<string, readonly KubeconfigRecord[]>())

export const recordsOf = (state: FleetState, { uid }: ClusterRow): readonly KubeconfigRecord[] =>
  kubeconfigRecordsOf(state).get(uid) ?? []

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

/**
 * Returns the restore counter (incarnation) of the data that a cluster serves now. The counter in the
 * approved config can't be used, because it rises before the restore begins.
 */
export const servedIncarnationOf = (state: FleetState, { name, resolved }: ClusterRow): number =>
  Math.max(...serverIdsIn(resolved.roles).map((id) => reportedIncarnationOf(state, name, id)))

/**
 * A kubeconfig is also revoked when its API token is. `removals` remembers both kinds of revocation, even
 * across a database restore.
 */
export const isRevoked = ({ removals }: Deps, { id, token, revokedAt }: KubeconfigRecord): boolean =>
  revokedAt !== null || removals.has(id) || removals.has(token)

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
