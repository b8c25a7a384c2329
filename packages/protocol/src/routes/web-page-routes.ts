import * as z from 'zod'
import { SpecCheckBodySchema, SpecCheckSchema, UpgradeChoicesSchema } from '../resources/spec-editing.ts'
import { HostUsageSchema, UsageQuerySchema } from '../resources/usage.ts'
import { READS_CLUSTER, type Routes } from './route.ts'

export const WEB_PAGE_ROUTES = {
  'usage.list': {
    method: 'GET',
    path: '/api/v1/usage',
    right: 'read',
    about: 'host',
    summary: "List the hosts' current use of CPU, memory and disk",
    allowsWebSession: true,
    query: UsageQuerySchema,
    response: z.array(HostUsageSchema),
    returns: 'The usage of each host',
  },
  'spec.check': {
    method: 'POST',
    path: '/api/v1/spec-checks',
    right: 'plan',
    about: 'caller',
    summary: 'Validate a spec without looking at hosts or releases; changes nothing',
    bodyLimit: 1_048_576,
    allowsWebSession: true,
    body: SpecCheckBodySchema,
    response: SpecCheckSchema,
    returns: 'The errors in the spec',
  },
  'spec.upgrades': {
    ...READS_CLUSTER,
    path: '/api/v1/clusters/:name/upgrades',
    summary: 'List the k3s releases that a cluster can be upgraded to',
    allowsWebSession: true,
    response: UpgradeChoicesSchema,
    returns: 'The releases',
  },
} as const satisfies Routes
