import * as z from 'zod'
import { OsUpdateScopeSchema } from '../facts/os-updates.ts'
import { ClusterNameSchema, NameSchema } from '../ids.ts'
import { PlanSchema } from '../resources/plan.ts'
import type { Routes } from './route.ts'

const OsUpdateBodySchema = z.strictObject({
  install: OsUpdateScopeSchema.optional().describe(
    "default: the spec's osUpdates.install if that is security, otherwise all",
  ),
  hosts: z.array(NameSchema).min(1).max(1000).optional().describe("default: all of the cluster's hosts"),
})

export const OS_UPDATE_ROUTES = {
  'os-update.plan': {
    method: 'POST',
    path: '/api/v1/clusters/:name/os-updates',
    right: 'operate',
    about: 'cluster',
    summary: "Plan OS updates on a cluster's hosts, regardless of its window; the plan must be approved",
    status: 201,
    rate: 'plan',
    allowsWebSession: true,
    params: { name: ClusterNameSchema },
    body: OsUpdateBodySchema,
    response: PlanSchema,
    returns: 'The new plan',
    errors: ['resource.conflict'],
  },
} as const satisfies Routes
