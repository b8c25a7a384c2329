import * as z from 'zod'
import {
  NewTargetSchema,
  TargetChangeSchema,
  TargetResponseSchema,
  TestedTargetSchema,
} from '../backups/target.ts'
import { NameSchema } from '../base/ids.ts'
import { ListQuerySchema } from '../resources/list-query.ts'
import type { Routes } from './route.ts'

const TEST_ERRORS = ['target.denied', 'target.unreachable', 'target.unusable'] as const

export const TARGET_ROUTES = {
  'target.list': {
    method: 'GET',
    path: '/api/v1/backup-targets',
    right: 'read',
    about: 'site',
    summary: 'List the targets to which backups are uploaded',
    query: ListQuerySchema,
    response: z.array(TargetResponseSchema),
    returns: 'The targets, without their credentials',
  },
  'target.add': {
    method: 'POST',
    path: '/api/v1/backup-targets',
    right: 'admin',
    about: 'site',
    summary: 'Test an S3 bucket or a folder, and add it as a backup target',
    status: 201,
    rate: 'plan',
    body: NewTargetSchema,
    response: TestedTargetSchema,
    returns: 'The target',
    errors: ['resource.conflict', 'resource.unknown', ...TEST_ERRORS],
  },
  'target.update': {
    method: 'PUT',
    path: '/api/v1/backup-targets/:name',
    right: 'admin',
    about: 'site',
    summary: "Change a backup target's settings or credentials; a changed connection is tested first",
    rate: 'plan',
    params: { name: NameSchema },
    body: TargetChangeSchema,
    response: TestedTargetSchema,
    returns: 'The changed target',
    errors: ['resource.conflict', 'resource.unknown', ...TEST_ERRORS],
  },
  'target.test': {
    method: 'POST',
    path: '/api/v1/backup-targets/:name/test',
    right: 'admin',
    about: 'site',
    summary: 'Test a backup target by writing, reading and deleting a file',
    rate: 'plan',
    params: { name: NameSchema },
    response: TestedTargetSchema,
    returns: 'The target, which passed the test',
    errors: ['resource.unknown', ...TEST_ERRORS],
  },
  'target.remove': {
    method: 'DELETE',
    path: '/api/v1/backup-targets/:name',
    right: 'admin',
    about: 'site',
    summary: 'Remove a backup target and its credentials; the backups in it stay',
    params: { name: NameSchema },
    response: TargetResponseSchema,
    returns: 'The removed target',
    errors: ['resource.unknown'],
  },
} as const satisfies Routes
