import type { Route } from './route.ts'

/** The part of the route table for reading and setting the default API level. */
export const API_LEVEL_ROUTES = {
  'level.read': {
    method: 'GET',
    path: '/api/v1/api-level',
    right: 'read',
    about: 'site',
    summary: 'Get the API level of requests that name none',
  },
  'level.set': {
    method: 'PUT',
    path: '/api/v1/api-level',
    right: 'admin',
    about: 'site',
    summary: 'Set the API level of requests that name none',
  },
  'level.token': {
    method: 'PUT',
    path: '/api/v1/access/:id/api-level',
    right: 'admin',
    about: 'access',
    summary: 'Set the API level of requests with one token that name none',
  },
} as const satisfies Readonly<Record<string, Route>>
