import * as z from 'zod'
import {
  ApiLevelBodySchema,
  ApiLevelsSchema,
  TokenApiLevelBodySchema,
  TokenApiLevelSchema,
} from '../resources/api-level.ts'
import { HealthSchema } from '../resources/event.ts'
import { ListQuerySchema } from '../resources/list-query.ts'
import { RecoveryConfirmationSchema, CoordinatorRecoverySchema } from '../resources/recovery.ts'
import { TaskResponseSchema } from '../resources/task.ts'
import { TokenIdSchema } from '../resources/token.ts'
import { KeyRotationRecordsSchema } from '../wire/handshake.ts'
import type { Routes } from './route.ts'

export const COORDINATOR_ROUTES = {
  'api.start': {
    method: 'GET',
    path: '/',
    right: 'public',
    summary: "List the API's entry points",
    gives: 'file',
    returns: 'The entry points, or the web page for a browser',
    media: 'application/json',
  },
  'api.description': {
    method: 'GET',
    path: '/openapi.json',
    right: 'public',
    summary: 'Get the OpenAPI document',
    gives: 'file',
    returns: 'The document, in OpenAPI 3.1',
    media: 'application/json',
  },
  'api.page': {
    method: 'GET',
    path: '/page/:file',
    right: 'public',
    summary: 'Get an asset of the web page',
    gives: 'file',
    rate: 'download',
    params: { file: z.string().max(64) },
    returns: 'The file',
    media: 'application/octet-stream',
    errors: ['resource.unknown'],
  },
  'health.read': {
    method: 'GET',
    path: '/api/v1/health',
    right: 'public',
    summary: 'Check whether the coordinator is healthy',
    response: HealthSchema,
    returns: "The coordinator's health",
  },
  'level.read': {
    method: 'GET',
    path: '/api/v1/api-level',
    right: 'read',
    about: 'site',
    summary: 'Get the default API level',
    response: ApiLevelsSchema,
    returns: 'The default API levels',
  },
  'level.set': {
    method: 'PUT',
    path: '/api/v1/api-level',
    right: 'admin',
    about: 'site',
    summary: 'Set the default API level',
    body: ApiLevelBodySchema,
    response: ApiLevelsSchema,
    returns: 'The default API levels',
  },
  'level.token': {
    method: 'PUT',
    path: '/api/v1/access/:id/api-level',
    right: 'admin',
    about: 'access',
    summary: "Set a token's default API level",
    params: { id: TokenIdSchema },
    body: TokenApiLevelBodySchema,
    response: TokenApiLevelSchema,
    returns: "The token's default API level",
  },
  'task.list': {
    method: 'GET',
    path: '/api/v1/tasks',
    right: 'read',
    about: 'site',
    summary: "List the coordinator's background tasks, with their last run and last error",
    query: ListQuerySchema,
    response: z.array(TaskResponseSchema),
    returns: 'The background tasks',
  },
  'recovery.read': {
    method: 'GET',
    path: '/api/v1/recovery',
    right: 'read',
    about: 'site',
    summary: "After a restore of the coordinator's database, list how the hosts differ from the backup",
    response: CoordinatorRecoverySchema,
    returns: 'The report',
  },
  'recovery.confirm': {
    method: 'POST',
    path: '/api/v1/recovery/confirmation',
    right: 'admin',
    about: 'site',
    summary: 'Confirm the restore, which turns repair, catch-up, certificate renewal and pruning back on',
    body: RecoveryConfirmationSchema,
    response: CoordinatorRecoverySchema,
    returns: 'The report, confirmed',
    errors: ['resource.conflict'],
  },
  'succession.read': {
    method: 'GET',
    path: '/succession',
    right: 'public',
    summary: "Get the signed pin of the coordinator's certificate, for clients that trust an older one",
    response: KeyRotationRecordsSchema,
    returns: 'The signed records in base64url, oldest first',
  },
} as const satisfies Routes
