import * as z from 'zod'
import { PlanIdSchema } from '../base/ids.ts'
import { ApproveBodySchema } from '../resources/cluster.ts'
import { PlanOutlineSchema, PlanOutlinesQuerySchema, SpecTextSchema } from '../resources/plan-outline.ts'
import { PlanSchema } from '../resources/plan.ts'
import { RunResponseSchema } from '../resources/run.ts'
import type { Routes } from './route.ts'

export const PLAN_ROUTES = {
  'forecast.read': {
    method: 'GET',
    path: '/api/v1/forecasts/:id',
    right: 'read',
    about: 'forecast',
    summary: 'Get one plan',
    allowsWebSession: true,
    params: { id: PlanIdSchema },
    response: PlanSchema,
    returns: 'The plan',
  },
  'forecast.approve': {
    method: 'POST',
    path: '/api/v1/forecasts/:id/approve',
    right: 'operate',
    about: 'forecast',
    summary: 'Approve a plan by its hash',
    status: 201,
    rate: 'apply',
    allowsWebSession: true,
    params: { id: PlanIdSchema },
    body: ApproveBodySchema,
    response: RunResponseSchema,
    returns: 'The run that executes the plan',
    errors: ['forecast.hash', 'forecast.fatal', 'forecast.stale', 'resource.conflict'],
  },
  'forecast.list': {
    method: 'GET',
    path: '/api/v1/forecasts',
    right: 'read',
    about: 'forecast',
    summary: 'List up to 100 of the newest plans, without their steps',
    allowsWebSession: true,
    query: PlanOutlinesQuerySchema,
    response: z.array(PlanOutlineSchema),
    returns: 'The plans, newest first',
  },
  'forecast.outline': {
    method: 'GET',
    path: '/api/v1/forecasts/:id/outline',
    right: 'read',
    about: 'forecast',
    summary: "Get a plan's changes and its state",
    allowsWebSession: true,
    params: { id: PlanIdSchema },
    response: PlanOutlineSchema,
    returns: 'The plan without its steps',
  },
  'forecast.spec': {
    method: 'GET',
    path: '/api/v1/forecasts/:id/spec',
    right: 'read',
    about: 'forecast',
    summary: 'Get the spec of a plan as text',
    allowsWebSession: true,
    params: { id: PlanIdSchema },
    response: SpecTextSchema,
    returns: 'The spec',
  },
  'forecast.discard': {
    method: 'DELETE',
    path: '/api/v1/forecasts/:id',
    right: 'operate',
    about: 'forecast',
    summary: "Discard a plan that hasn't been approved",
    allowsWebSession: true,
    params: { id: PlanIdSchema },
    response: PlanOutlineSchema,
    returns: 'The discarded plan',
    errors: ['resource.conflict'],
  },
} as const satisfies Routes
