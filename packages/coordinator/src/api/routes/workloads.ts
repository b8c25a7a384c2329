import { listWorkloads } from '../../health/list-workloads.ts'
import type { Handlers } from '../types.ts'
import { requireCluster } from './helpers/lookups.ts'

export const workloadHandlers: Handlers<'workload'> = {
  'workload.list': (context, { params }) => listWorkloads(context, requireCluster(context, params.name)),
}
