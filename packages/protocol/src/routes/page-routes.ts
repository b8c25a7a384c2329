import type { Route } from './route.ts'

/** The part of the route table for the web page's files and sessions. */
export const PAGE_ROUTES = {
  'api.page': {
    method: 'GET',
    path: '/page/:file',
    right: 'public',
    summary: 'Get the script or the style of the web page',
    gives: 'file',
    rate: 'download',
  },
  'session.link': {
    method: 'POST',
    path: '/api/v1/session-links',
    right: 'read',
    about: 'caller',
    summary: 'Create a link that signs one browser in, within a minute',
    status: 201,
    answersSecret: true,
  },
  'session.begin': {
    method: 'POST',
    path: '/api/v1/session',
    right: 'public',
    summary: 'Trade such a link for a session of the web page',
    status: 201,
    answersSecret: true,
    rate: 'sign-in',
  },
  'session.read': {
    method: 'GET',
    path: '/api/v1/session',
    right: 'read',
    about: 'caller',
    summary: 'Get your session of the web page',
  },
  'session.input': {
    method: 'POST',
    path: '/api/v1/session/input',
    right: 'read',
    about: 'caller',
    summary: 'Say that somebody is using the page, so that its session goes on',
  },
  'session.end': {
    method: 'DELETE',
    path: '/api/v1/session',
    right: 'read',
    about: 'caller',
    summary: 'Sign out of the web page',
  },
} as const satisfies Readonly<Record<string, Route>>
