import * as z from 'zod'
import { NameSchema } from '../base/ids.ts'
import { WhatIfSchema } from '../resources/host-loss.ts'
import { ClusterWorkloadsSchema } from '../resources/workloads.ts'
import { READS_CLUSTER, type Routes } from './route.ts'

export const WORKLOAD_ROUTES = {
  'workload.list': {
    ...READS_CLUSTER,
    path: '/api/v1/clusters/:name/workloads',
    summary: "List a cluster's workloads and volumes, with their problems",
    allowsWebSession: true,
    response: ClusterWorkloadsSchema,
    returns: 'The workloads and volumes, as a server has listed them within the last five seconds',
  },
  'what-if.read': {
    ...READS_CLUSTER,
    path: '/api/v1/clusters/:name/what-if',
    summary: 'List what would stop if a host died, and which data only it has',
    // Rate-limited like planning, because this route also makes a server list all pods.
    rate: 'plan',
    allowsWebSession: true,
    query: z.strictObject({ host: NameSchema.optional().describe('default: each member in turn') }),
    response: WhatIfSchema,
    returns: 'The effects of losing each host',
  },
} as const satisfies Routes
