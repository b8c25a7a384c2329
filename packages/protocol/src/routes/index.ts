// The `@drover/protocol/routes` entry point for the web page. To keep zod out of the page's bundle, it
// exports only the types of the route table. The page's bundler injects the methods and paths that the page
// needs.
export { API_ROLES, type ApiRole, hasPermission, canGrantRole, type Permission } from '../api/roles.ts'
export { API_LEVEL, API_LEVEL_HEADER } from '../api/level.ts'
export type { Route } from './route.ts'
export type { JsonRoute, WebSessionRoute, RouteInput, RouteResponse } from './table.ts'
export { fillPath, type UrlParts } from './fill-path.ts'
