import * as z from 'zod'
import { ClusterNameSchema } from '../base/ids.ts'
import { NamespaceNameSchema, NamespaceProgressSchema, NamespaceRestoreSchema } from '../volumes/namespace.ts'
import type { Routes } from './route.ts'

const RESTORATION = {
  path: '/api/v1/clusters/:name/namespaces/:namespace/restoration',
  right: 'admin',
  about: 'cluster',
  params: { name: ClusterNameSchema, namespace: NamespaceNameSchema },
  response: NamespaceProgressSchema,
} as const

export const NAMESPACE_ROUTES = {
  'namespace.restore': {
    ...RESTORATION,
    method: 'POST',
    summary: "Start planning the restore of a namespace's objects and data",
    status: 202,
    rate: 'plan',
    body: NamespaceRestoreSchema,
    returns: 'The progress; poll the same path until it has the plan',
    errors: ['copy.unknown', 'resource.conflict', 'host.offline', 'host.old-agent'],
  },
  'namespace.progress': {
    ...RESTORATION,
    method: 'GET',
    summary: "Get the progress of planning a namespace's restore",
    query: z.strictObject({
      id: z
        .string()
        .max(64)
        .optional()
        .describe(
          "the ID that starting returned; without it, the answer may be about someone else's restore",
        ),
    }),
    returns: 'The progress, and at last the ID of the plan',
    errors: ['resource.conflict'],
  },
} as const satisfies Routes
