import { EtcdDefragSchema, EtcdStatusSchema } from '../etcd/resources.ts'
import { ClusterNameSchema } from '../base/ids.ts'
import type { Routes } from './route.ts'

export const ETCD_ROUTES = {
  'etcd.read': {
    method: 'GET',
    path: '/api/v1/clusters/:name/etcd',
    right: 'read',
    about: 'cluster',
    summary: "Get the sizes, quotas and alarms of a cluster's etcd members",
    params: { name: ClusterNameSchema },
    response: EtcdStatusSchema,
    returns: 'The members as they report now, and the running or last defragmentation',
  },
  'etcd.defrag': {
    method: 'POST',
    path: '/api/v1/clusters/:name/etcd/defrag',
    right: 'operate',
    about: 'cluster',
    summary: 'Compact etcd, defragment its members one at a time, and clear a NOSPACE alarm',
    status: 202,
    params: { name: ClusterNameSchema },
    response: EtcdDefragSchema,
    returns: 'The defragmentation, which may be one that was already running',
    errors: ['etcd.not-used', 'etcd.refused'],
  },
  'etcd.read-defrag': {
    method: 'GET',
    path: '/api/v1/clusters/:name/etcd/defrag',
    right: 'read',
    about: 'cluster',
    summary: "Get the running or last defragmentation of a cluster's etcd",
    params: { name: ClusterNameSchema },
    response: EtcdDefragSchema,
    returns: 'Its progress or result',
  },
} as const satisfies Routes
