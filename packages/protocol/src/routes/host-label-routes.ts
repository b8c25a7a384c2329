import { NameSchema } from '../ids.ts'
import { HostLabelsBodySchema, HostLabelsResponseSchema } from '../resources/host-labels.ts'
import type { Routes } from './route.ts'

export const HOST_LABEL_ROUTES = {
  'host-label.update': {
    method: 'POST',
    path: '/api/v1/hosts/:name/labels',
    right: 'operate',
    about: 'host',
    summary: "Set or remove a host's labels; changes no cluster until its spec is applied",
    params: { name: NameSchema },
    body: HostLabelsBodySchema,
    response: HostLabelsResponseSchema,
    returns: 'The labels, and the clusters that now plan differently',
    errors: ['resource.conflict'],
  },
} as const satisfies Routes
