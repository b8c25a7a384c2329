import * as z from 'zod'
import { RunIdSchema } from '../base/ids.ts'
import { RunsQuerySchema } from '../resources/list-query.ts'
import { RetryQuerySchema, RunResponseSchema } from '../resources/run.ts'
import { ProbeReportSchema } from '../wire-messages/probe.ts'
import type { Routes } from './route.ts'

const CONTROLS_RUN = {
  method: 'POST',
  right: 'operate',
  about: 'run',
  params: { id: RunIdSchema },
  response: RunResponseSchema,
  returns: 'The updated run',
} as const

export const RUN_ROUTES = {
  'run.list': {
    method: 'GET',
    path: '/api/v1/runs',
    right: 'read',
    about: 'run',
    summary: 'List runs, newest first',
    query: RunsQuerySchema,
    response: z.array(RunResponseSchema),
    returns: 'The runs',
  },
  'run.read': {
    method: 'GET',
    path: '/api/v1/runs/:id',
    right: 'read',
    about: 'run',
    summary: 'Get one run',
    allowsWebSession: true,
    params: { id: RunIdSchema },
    response: RunResponseSchema,
    returns: 'The run',
  },
  'run.cancel': {
    ...CONTROLS_RUN,
    path: '/api/v1/runs/:id/cancel',
    summary: 'Cancel a run after its current steps',
    allowsWebSession: true,
    errors: ['run.not-open'],
  },
  'run.pause': {
    ...CONTROLS_RUN,
    path: '/api/v1/runs/:id/pause',
    summary: 'Pause a run after its current steps',
    allowsWebSession: true,
    errors: ['run.not-open'],
  },
  'run.resume': {
    ...CONTROLS_RUN,
    path: '/api/v1/runs/:id/resume',
    summary: 'Resume a paused run; needs the same role as its approval',
    rate: 'apply',
    allowsWebSession: true,
    errors: ['run.not-open'],
  },
  'run.dialled': {
    ...CONTROLS_RUN,
    path: '/api/v1/runs/:id/dialled',
    summary: 'Report which of the requested ports the drover command could reach',
    body: ProbeReportSchema,
  },
  'run.retry': {
    ...CONTROLS_RUN,
    path: '/api/v1/runs/:id/retry',
    summary:
      'Retry a run that needs attention, has failed or was cancelled; needs the same role as its approval',
    rate: 'apply',
    allowsWebSession: true,
    query: RetryQuerySchema,
    errors: ['resource.conflict', 'run.not-open'],
  },
} as const satisfies Routes
