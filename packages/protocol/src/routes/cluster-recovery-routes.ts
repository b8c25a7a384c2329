import { ClusterNameSchema } from '../base/ids.ts'
import { ClusterRecoverySchema, RecoveryBodySchema } from '../resources/cluster-recovery.ts'
import { PlanSchema } from '../resources/plan.ts'
import { NEW_PLAN_DESCRIPTION, type Routes } from './route.ts'
import { SNAPSHOT_ROUTES } from './snapshot-routes.ts'

export const CLUSTER_RECOVERY_ROUTES = {
  'cluster.recover': {
    method: 'POST',
    path: '/api/v1/clusters/:name/recovery',
    right: 'operate',
    about: 'cluster',
    summary:
      'Plan the recovery from the loss of hosts, with their volumes; without a quorum it restores a snapshot, which needs an admin',
    status: 201,
    rate: 'plan',
    allowsWebSession: true,
    params: { name: ClusterNameSchema },
    body: RecoveryBodySchema,
    response: PlanSchema,
    returns: NEW_PLAN_DESCRIPTION,
    errors: SNAPSHOT_ROUTES['snapshot.restore'].errors,
  },
  'cluster.recovery': {
    method: 'GET',
    path: '/api/v1/clusters/:name/recovery',
    right: 'read',
    about: 'cluster',
    summary: "Get a cluster's newest recovery",
    allowsWebSession: true,
    params: { name: ClusterNameSchema },
    response: ClusterRecoverySchema,
    returns: 'The recovery, with what has happened to each claim',
  },
} as const satisfies Routes
