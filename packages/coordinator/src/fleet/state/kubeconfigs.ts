import type { ClusterRow } from '../../store/clusters.ts'
import type { KubeconfigRecord } from '../../store/setting-values.ts'
import type { Context } from '../context.ts'
import { defineFeatureState } from './feature-state.ts'
import type { FleetState } from './fleet-state.ts'

/** Each cluster's personal kubeconfigs, by its UID. They are stored, and changed only after a commit. */
export const kubeconfigRecordsOf = defineFeatureState(() => new Map<string, readonly KubeconfigRecord[]>())

export const recordsOf = (state: FleetState, { uid }: ClusterRow): readonly KubeconfigRecord[] =>
  kubeconfigRecordsOf(state).get(uid) ?? []

/**
 * A kubeconfig is also revoked when its API token is. `removals` remembers both kinds of revocation, even
 * across a database restore.
 */
export const isRevoked = (
  { removals }: Pick<Context, 'removals'>,
  { id, token, revokedAt }: KubeconfigRecord,
): boolean => revokedAt !== null || removals.has(id) || removals.has(token)
