import * as z from 'zod'
import { ClusterNameSchema } from '../base/ids.ts'
import { ListQuerySchema } from '../resources/list-query.ts'
import {
  SecretBodySchema,
  SecretResponseSchema,
  SetSecretResponseSchema,
} from '../secrets/secret-resource.ts'
import { SecretNameSchema } from '../secrets/references.ts'
import type { Routes } from './route.ts'

export const SECRET_ROUTES = {
  'secret.list': {
    method: 'GET',
    path: '/api/v1/secrets',
    right: 'read',
    about: 'secret',
    summary: 'List the named secrets, without their values',
    query: ListQuerySchema,
    response: z.array(SecretResponseSchema),
    returns: 'The secrets',
  },
  'secret.set': {
    method: 'PUT',
    path: '/api/v1/clusters/:name/secrets/:secret',
    right: 'operate',
    about: 'cluster',
    summary:
      "Set a named secret, also for a cluster that doesn't exist yet; one that k3s options, files or registries use needs an admin",
    params: { name: ClusterNameSchema, secret: SecretNameSchema },
    body: SecretBodySchema,
    response: SetSecretResponseSchema,
    returns: 'The secret; hosts get a new value once the spec is applied again',
  },
  'secret.delete': {
    method: 'DELETE',
    path: '/api/v1/clusters/:name/secrets/:secret',
    right: 'operate',
    about: 'cluster',
    summary: "Delete a named secret that the cluster's approved spec doesn't use",
    params: { name: ClusterNameSchema, secret: SecretNameSchema },
    response: SecretResponseSchema,
    returns: 'The deleted secret',
    errors: ['resource.conflict'],
  },
} as const satisfies Routes
