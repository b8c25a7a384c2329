import { ClusterRecoverySchema, RecoveryBodySchema } from '../resources/cluster-recovery.ts'
import { OPERATES_CLUSTER, READS_CLUSTER, RETURNS_PLAN, type Routes } from './route.ts'
import { SNAPSHOT_ROUTES } from './snapshot-routes.ts'

export const CLUSTER_RECOVERY_ROUTES = {
  'cluster.recover': {
    ...OPERATES_CLUSTER,
    ...RETURNS_PLAN,
    path: '/api/v1/clusters/:name/recovery',
    summary:
      'Plan the recovery from the loss of hosts, with their volumes; without a quorum it restores a snapshot, which needs an admin',
    allowsWebSession: true,
    body: RecoveryBodySchema,
    errors: SNAPSHOT_ROUTES['snapshot.restore'].errors,
  },
  'cluster.recovery': {
    ...READS_CLUSTER,
    path: '/api/v1/clusters/:name/recovery',
    summary: "Get a cluster's newest recovery",
    allowsWebSession: true,
    response: ClusterRecoverySchema,
    returns: 'The recovery, with what has happened to each claim',
  },
} as const satisfies Routes
