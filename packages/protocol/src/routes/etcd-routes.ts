import { EtcdDefragSchema, EtcdStatusSchema } from '../etcd/resources.ts'
import { OPERATES_CLUSTER, READS_CLUSTER, type Routes } from './route.ts'

export const ETCD_ROUTES = {
  'etcd.read': {
    ...READS_CLUSTER,
    path: '/api/v1/clusters/:name/etcd',
    summary: "Get the sizes, quotas and alarms of a cluster's etcd members",
    response: EtcdStatusSchema,
    returns: 'The members as they report now, and the running or last defragmentation',
  },
  'etcd.defrag': {
    ...OPERATES_CLUSTER,
    path: '/api/v1/clusters/:name/etcd/defrag',
    summary: 'Compact etcd, defragment its members one at a time, and clear a NOSPACE alarm',
    status: 202,
    response: EtcdDefragSchema,
    returns: 'The defragmentation, which may be one that was already running',
    errors: ['etcd.not-used', 'etcd.refused'],
  },
  'etcd.read-defrag': {
    ...READS_CLUSTER,
    path: '/api/v1/clusters/:name/etcd/defrag',
    summary: "Get the running or last defragmentation of a cluster's etcd",
    response: EtcdDefragSchema,
    returns: 'Its progress or result',
  },
} as const satisfies Routes
