import * as z from 'zod'
import { ClusterNameSchema } from '../base/ids.ts'
import { UserNameSchema } from '../resources/access.ts'
import {
  IssuedKubeconfigSchema,
  PersonalKubeconfigBodySchema,
  PersonalKubeconfigSchema,
} from '../resources/kubeconfig.ts'
import { READS_CLUSTER, type Routes } from './route.ts'

export const KUBECONFIG_ROUTES = {
  'kubeconfig.issue': {
    method: 'POST',
    path: '/api/v1/clusters/:name/kubeconfigs',
    right: 'read',
    about: 'cluster',
    summary:
      'Get the certificate of a personal kubeconfig: view for all, edit for operators, admin for admins',
    status: 201,
    rate: 'personal-kubeconfig',
    allowsWebSession: true,
    params: { name: ClusterNameSchema },
    body: PersonalKubeconfigBodySchema,
    response: IssuedKubeconfigSchema,
    returns: 'All of the kubeconfig except its private key',
    errors: ['resource.conflict', 'kubeconfig.unavailable', 'host.old-agent', 'kubeconfig.denied'],
  },
  'kubeconfig.list': {
    ...READS_CLUSTER,
    path: '/api/v1/clusters/:name/kubeconfigs',
    summary: "List a cluster's personal kubeconfigs, until they expire",
    allowsWebSession: true,
    response: z.array(PersonalKubeconfigSchema),
    returns: 'The kubeconfigs, oldest first',
  },
  'kubeconfig.revoke': {
    method: 'DELETE',
    path: '/api/v1/clusters/:name/kubeconfigs/:target',
    right: 'read',
    about: 'cluster',
    summary:
      "Revoke a personal kubeconfig by its ID, or all of one user; only admins may revoke other people's",
    rate: 'apply',
    allowsWebSession: true,
    params: { name: ClusterNameSchema, target: UserNameSchema },
    response: z.array(PersonalKubeconfigSchema),
    returns: 'The revoked kubeconfigs',
    errors: ['kubeconfig.pending'],
  },
} as const satisfies Routes
