import { ClusterNameSchema } from '../base/ids.ts'
import {
  ClusterConditionsSchema,
  ClusterReadinessSchema,
  ConditionTypeSchema,
  MuteBodySchema,
  UnmuteQuerySchema,
} from '../resources/condition.ts'
import { READS_CLUSTER, type Routes } from './route.ts'

const ALL_CONDITIONS = 'The conditions of the cluster and of each member'

export const CONDITION_ROUTES = {
  'condition.list': {
    ...READS_CLUSTER,
    path: '/api/v1/clusters/:name/conditions',
    summary: 'Get the health conditions of a cluster and its hosts',
    allowsWebSession: true,
    response: ClusterConditionsSchema,
    returns: ALL_CONDITIONS,
  },
  'condition.readiness': {
    ...READS_CLUSTER,
    path: '/api/v1/clusters/:name/readiness',
    summary: "Check whether a cluster's Nodes, packaged components and DNS work",
    response: ClusterReadinessSchema,
    returns: 'What the cluster still lacks, within 20 s',
  },
  'condition.check': {
    method: 'POST',
    path: '/api/v1/clusters/:name/conditions/check',
    right: 'read',
    about: 'cluster',
    summary: "Run the health checks on a cluster's hosts now; changes nothing",
    rate: 'plan',
    allowsWebSession: true,
    params: { name: ClusterNameSchema },
    response: ClusterConditionsSchema,
    returns: `${ALL_CONDITIONS}, within 20 s`,
  },
  'condition.mute': {
    method: 'PUT',
    path: '/api/v1/clusters/:name/conditions/:type/mute',
    right: 'operate',
    about: 'cluster',
    summary: "Mute a condition's alert",
    allowsWebSession: true,
    params: { name: ClusterNameSchema, type: ConditionTypeSchema },
    body: MuteBodySchema,
    response: ClusterConditionsSchema,
    returns: ALL_CONDITIONS,
  },
  'condition.unmute': {
    method: 'DELETE',
    path: '/api/v1/clusters/:name/conditions/:type/mute',
    right: 'operate',
    about: 'cluster',
    summary: "Unmute a condition's alert",
    allowsWebSession: true,
    params: { name: ClusterNameSchema, type: ConditionTypeSchema },
    query: UnmuteQuerySchema,
    response: ClusterConditionsSchema,
    returns: ALL_CONDITIONS,
  },
} as const satisfies Routes
