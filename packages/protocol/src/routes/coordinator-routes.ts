import * as z from 'zod'
import {
  CoordinatorIdSchema,
  CoordinatorResponseSchema,
  TaskResponseSchema,
} from '../resources/coordinator.ts'
import { HealthSchema } from '../resources/event.ts'
import { ListQuerySchema } from '../resources/list-query.ts'
import {
  CoordinatorRecoverySchema,
  LostServersSchema,
  RecoveryConfirmationSchema,
} from '../resources/recovery.ts'
import { SPEC_SCHEMA_FILE } from '../resources/spec-schema-file.ts'
import { KeyRotationRecordsSchema } from '../wire/handshake.ts'
import { EPOCH_STATEMENT_PATH, SignedEpochStatementSchema } from '../wire/takeover.ts'
import { RETURNS_FILE, type Routes } from './route.ts'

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
  'api.spec-schema': {
    method: 'GET',
    path: `/${SPEC_SCHEMA_FILE}`,
    right: 'public',
    summary: 'Get the JSON Schema of a spec, for editors',
    gives: 'file',
    returns: 'The schema, in JSON Schema draft 7',
    media: 'application/json',
  },
  'api.page': {
    ...RETURNS_FILE,
    method: 'GET',
    path: '/page/:file',
    right: 'public',
    summary: 'Get an asset of the web page',
    params: { file: z.string().max(64) },
    returns: 'The file',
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
    allowsWebSession: true,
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
  'recovery.lost': {
    method: 'POST',
    path: '/api/v1/recovery/lost-servers',
    right: 'admin',
    about: 'site',
    summary: 'Declare servers permanently lost, so that a recovered coordinator stops waiting for them',
    body: LostServersSchema,
    response: CoordinatorRecoverySchema,
    returns: 'The report',
    errors: ['resource.conflict'],
  },
  'recovery.announce': {
    method: 'POST',
    path: EPOCH_STATEMENT_PATH,
    right: 'public',
    summary: "Present another coordinator's signed epoch. This one stops if the other has taken over",
    body: SignedEpochStatementSchema,
    response: SignedEpochStatementSchema,
    returns: "This coordinator's own signed epoch",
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
