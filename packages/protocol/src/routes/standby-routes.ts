import * as z from 'zod'
import { CoordinatorIdSchema, CoordinatorResponseSchema } from '../resources/coordinator.ts'
import { ListQuerySchema } from '../resources/list-query.ts'
import type { Routes } from './route.ts'

export const STANDBY_ROUTES = {
  'coordinator.list': {
    method: 'GET',
    path: '/api/v1/coordinators',
    right: 'read',
    about: 'site',
    summary: 'List the active coordinator and its standbys; the list is empty on SQLite',
    query: ListQuerySchema,
    response: z.array(CoordinatorResponseSchema),
    returns: 'The coordinators, the active one first',
  },
  'coordinator.delete': {
    method: 'DELETE',
    path: '/api/v1/coordinators/:id',
    right: 'admin',
    about: 'site',
    summary: 'Forget an offline coordinator, so that hosts stop trying its addresses',
    params: { id: CoordinatorIdSchema },
    response: CoordinatorResponseSchema,
    returns: 'The forgotten coordinator',
    errors: ['resource.conflict'],
  },
} as const satisfies Routes
