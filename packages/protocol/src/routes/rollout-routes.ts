import * as z from 'zod'
import { ApproveBodySchema } from '../resources/cluster.ts'
import {
  NewRolloutSchema,
  ResumeRolloutSchema,
  RolloutPlanSchema,
  RolloutSpecsSchema,
  SkipItemsSchema,
  SPEC_BATCH,
} from '../rollouts/rollout-plan.ts'
import { RolloutIdSchema, RolloutSchema, RolloutSummarySchema } from '../rollouts/rollout.ts'
import type { Routes } from './route.ts'

const CONTROL_ROUTE_DEFAULTS = {
  method: 'POST',
  right: 'operate',
  about: 'rollout',
  allowsWebSession: true,
  params: { id: RolloutIdSchema },
  response: RolloutSchema,
  returns: 'The updated rollout',
  errors: ['resource.conflict'],
} as const

export const ROLLOUT_ROUTES = {
  'rollout.list': {
    method: 'GET',
    path: '/api/v1/rollouts',
    right: 'read',
    about: 'rollout',
    summary: 'List the approved rollouts: all open ones, and the 100 newest',
    allowsWebSession: true,
    response: z.array(RolloutSummarySchema),
    returns: 'The rollouts without their items, newest first',
  },
  'rollout.read': {
    method: 'GET',
    path: '/api/v1/rollouts/:id',
    right: 'read',
    about: 'rollout',
    summary: 'Get one rollout',
    allowsWebSession: true,
    params: { id: RolloutIdSchema },
    response: RolloutSchema,
    returns: 'The rollout with its items',
  },
  'rollout.create': {
    method: 'POST',
    path: '/api/v1/rollouts',
    right: 'plan',
    about: 'rollout',
    summary: 'Begin to plan a rollout of specs',
    status: 201,
    rate: 'plan',
    body: NewRolloutSchema,
    response: RolloutSummarySchema,
    returns: 'The empty rollout; add its specs, then approve it',
  },
  'rollout.add': {
    method: 'POST',
    path: '/api/v1/rollouts/:id/specs',
    right: 'plan',
    about: 'rollout',
    summary: "Plan specs and add them to a rollout that isn't approved yet",
    bodyLimit: SPEC_BATCH.maxBytes,
    params: { id: RolloutIdSchema },
    body: RolloutSpecsSchema,
    response: RolloutSummarySchema,
    returns: 'The updated rollout; errors in the specs are in its plan',
    errors: ['resource.conflict'],
  },
  'rollout.plan': {
    method: 'GET',
    path: '/api/v1/rollouts/:id/plan',
    right: 'read',
    about: 'rollout',
    summary: 'Get what a rollout of specs does',
    allowsWebSession: true,
    params: { id: RolloutIdSchema },
    response: RolloutPlanSchema,
    returns: 'The changes in groups, and the hash that approves them',
  },
  'rollout.approve': {
    ...CONTROL_ROUTE_DEFAULTS,
    path: '/api/v1/rollouts/:id/approve',
    summary: 'Approve a rollout of specs by its hash, and start it',
    rate: 'apply',
    body: ApproveBodySchema,
    errors: ['forecast.hash', 'forecast.fatal', 'forecast.stale', 'resource.conflict'],
  },
  'rollout.pause': {
    ...CONTROL_ROUTE_DEFAULTS,
    path: '/api/v1/rollouts/:id/pause',
    summary: 'Pause a rollout; clusters that have started finish their change',
  },
  'rollout.resume': {
    ...CONTROL_ROUTE_DEFAULTS,
    path: '/api/v1/rollouts/:id/resume',
    summary: 'Continue a rollout, and retry or skip its failed clusters',
    body: ResumeRolloutSchema,
  },
  'rollout.skip': {
    ...CONTROL_ROUTE_DEFAULTS,
    path: '/api/v1/rollouts/:id/skip',
    summary: 'Take clusters out of a rollout, without resuming it',
    body: SkipItemsSchema,
  },
  'rollout.cancel': {
    ...CONTROL_ROUTE_DEFAULTS,
    path: '/api/v1/rollouts/:id/cancel',
    summary: 'End a rollout; clusters that have started finish their change',
  },
} as const satisfies Routes
