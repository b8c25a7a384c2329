import * as z from 'zod'
import { ClusterNameSchema, NameSchema } from '../base/ids.ts'
import { WhatIfSchema } from '../resources/host-loss.ts'
import type { Routes } from './route.ts'

export const HOST_LOSS_ROUTES = {
  'what-if.read': {
    method: 'GET',
    path: '/api/v1/clusters/:name/what-if',
    right: 'read',
    about: 'cluster',
    summary: 'List what would stop if a host died, and which data only it has',
    // Rate-limited like planning, because this route also makes a server list all pods.
    rate: 'plan',
    allowsWebSession: true,
    params: { name: ClusterNameSchema },
    query: z.strictObject({ host: NameSchema.optional().describe('default: each member in turn') }),
    response: WhatIfSchema,
    returns: 'The effects of losing each host',
  },
} as const satisfies Routes
