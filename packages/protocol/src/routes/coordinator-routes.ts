import { API_LEVEL_ROUTES } from './level-routes.ts'
import type { Route } from './route.ts'

/** The part of the route table for the coordinator's own keys, tokens and status. */
export const COORDINATOR_ROUTES = {
  ...API_LEVEL_ROUTES,
  'access.own': {
    method: 'GET',
    path: '/api/v1/access/own',
    right: 'read',
    about: 'caller',
    summary: 'Get what your own token allows, and until when',
  },
  'access.rotate': {
    method: 'POST',
    path: '/api/v1/access/own/rotation',
    right: 'read',
    about: 'caller',
    summary: 'Create another token like your own, with the same end; your own stays until you end it',
    status: 201,
    answersSecret: true,
  },
  'access.end': {
    method: 'DELETE',
    path: '/api/v1/access/own',
    right: 'read',
    about: 'caller',
    summary: 'End your own token',
  },
  'finding.list': {
    method: 'GET',
    path: '/api/v1/findings',
    right: 'read',
    about: 'site',
    summary:
      'List what the coordinator itself needs before long: API tokens and its certificate, if they end',
  },
  'task.list': {
    method: 'GET',
    path: '/api/v1/tasks',
    right: 'read',
    about: 'site',
    summary: "List the coordinator's background tasks, with their last run and last error",
  },
  'recovery.read': {
    method: 'GET',
    path: '/api/v1/recovery',
    right: 'read',
    about: 'site',
    summary: "After a restore of the coordinator's database: get how the hosts differ from the backup",
  },
  'recovery.confirm': {
    method: 'POST',
    path: '/api/v1/recovery/confirmation',
    right: 'admin',
    about: 'site',
    summary: 'Confirm the restore, which turns repair, catch-up, certificate renewal and pruning back on',
  },
  'succession.read': {
    method: 'GET',
    path: '/succession',
    right: 'public',
    summary:
      "Get the pin of the coordinator's certificate, signed with its own key: for hosts and programs that know an older one",
  },
} as const satisfies Readonly<Record<string, Route>>
